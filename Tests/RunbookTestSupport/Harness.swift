// Whoever tests the libraries also gets what the black-box tests use: processes, servers and samples.
@_exported import Harness
