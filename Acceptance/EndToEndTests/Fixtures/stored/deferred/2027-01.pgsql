--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: reprise; Type: SCHEMA; Schema: -; Owner: -
--

CREATE SCHEMA reprise;


SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: archive; Type: TABLE; Schema: reprise; Owner: -
--

CREATE TABLE reprise.archive (
    number bigint NOT NULL,
    directory text NOT NULL,
    last_event bigint NOT NULL
);


--
-- Name: archive_number_seq; Type: SEQUENCE; Schema: reprise; Owner: -
--

ALTER TABLE reprise.archive ALTER COLUMN number ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME reprise.archive_number_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);


--
-- Name: archived; Type: TABLE; Schema: reprise; Owner: -
--

CREATE TABLE reprise.archived (
    id text NOT NULL,
    archive bigint NOT NULL
);


--
-- Name: event; Type: TABLE; Schema: reprise; Owner: -
--

CREATE TABLE reprise.event (
    run bigint NOT NULL,
    sequence bigint NOT NULL,
    "time" bigint NOT NULL,
    body bytea NOT NULL,
    output bytea,
    hash bytea NOT NULL
);


--
-- Name: head; Type: TABLE; Schema: reprise; Owner: -
--

CREATE TABLE reprise.head (
    run bigint NOT NULL,
    epoch bigint NOT NULL,
    events bigint NOT NULL,
    hash bytea NOT NULL,
    owner text,
    lease_until bigint
);


--
-- Name: held; Type: TABLE; Schema: reprise; Owner: -
--

CREATE TABLE reprise.held (
    name text NOT NULL,
    run bigint NOT NULL
);


--
-- Name: label; Type: TABLE; Schema: reprise; Owner: -
--

CREATE TABLE reprise.label (
    digest bigint NOT NULL,
    shelf bigint NOT NULL,
    run bigint NOT NULL
);


--
-- Name: output; Type: TABLE; Schema: reprise; Owner: -
--

CREATE TABLE reprise.output (
    piece bigint NOT NULL,
    run bigint NOT NULL,
    key text NOT NULL,
    stream text NOT NULL,
    generation bigint NOT NULL,
    "offset" bigint NOT NULL,
    length bigint NOT NULL,
    bytes bytea
);


--
-- Name: output_piece_seq; Type: SEQUENCE; Schema: reprise; Owner: -
--

ALTER TABLE reprise.output ALTER COLUMN piece ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME reprise.output_piece_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);


--
-- Name: request; Type: TABLE; Schema: reprise; Owner: -
--

CREATE TABLE reprise.request (
    id bigint NOT NULL,
    run bigint NOT NULL,
    kind text NOT NULL,
    step text,
    by text NOT NULL,
    taken bigint,
    comment text
);


--
-- Name: request_id_seq; Type: SEQUENCE; Schema: reprise; Owner: -
--

ALTER TABLE reprise.request ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME reprise.request_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);


--
-- Name: run; Type: TABLE; Schema: reprise; Owner: -
--

CREATE TABLE reprise.run (
    number bigint NOT NULL,
    id text NOT NULL,
    description bytea NOT NULL,
    plan bytea NOT NULL,
    sources bytea NOT NULL,
    binding bytea NOT NULL,
    start bytea NOT NULL
);


--
-- Name: run_number_seq; Type: SEQUENCE; Schema: reprise; Owner: -
--

ALTER TABLE reprise.run ALTER COLUMN number ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME reprise.run_number_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);


--
-- Name: setting; Type: TABLE; Schema: reprise; Owner: -
--

CREATE TABLE reprise.setting (
    name text NOT NULL,
    value text NOT NULL
);


--
-- Name: shared; Type: TABLE; Schema: reprise; Owner: -
--

CREATE TABLE reprise.shared (
    digest bytea NOT NULL,
    bytes bytea NOT NULL
);


--
-- Name: sharing; Type: TABLE; Schema: reprise; Owner: -
--

CREATE TABLE reprise.sharing (
    run bigint NOT NULL,
    part text NOT NULL,
    digest bytea NOT NULL
);


--
-- Name: shelf; Type: TABLE; Schema: reprise; Owner: -
--

CREATE TABLE reprise.shelf (
    number bigint NOT NULL,
    runbook text NOT NULL,
    name text NOT NULL,
    environment text,
    operator text NOT NULL,
    not_started text,
    outcome text NOT NULL,
    runs bigint NOT NULL,
    newest bigint NOT NULL
);


--
-- Name: shelf_number_seq; Type: SEQUENCE; Schema: reprise; Owner: -
--

ALTER TABLE reprise.shelf ALTER COLUMN number ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME reprise.shelf_number_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);


--
-- Name: snapshot; Type: TABLE; Schema: reprise; Owner: -
--

CREATE TABLE reprise.snapshot (
    run bigint NOT NULL,
    part bigint NOT NULL,
    sequence bigint NOT NULL,
    checksum bytea NOT NULL,
    body bytea NOT NULL
);


--
-- Name: summary; Type: TABLE; Schema: reprise; Owner: -
--

CREATE TABLE reprise.summary (
    run bigint NOT NULL,
    runbook text NOT NULL,
    title text,
    operator text NOT NULL,
    machine text NOT NULL,
    hosts bigint NOT NULL,
    started bigint,
    ended bigint,
    outcome text,
    stopped bytea,
    shelf bigint DEFAULT 0 NOT NULL,
    labelled bigint DEFAULT 0 NOT NULL
);


--
-- Name: told; Type: TABLE; Schema: reprise; Owner: -
--

CREATE TABLE reprise.told (
    run bigint NOT NULL,
    receiver bigint NOT NULL,
    event bigint NOT NULL,
    until bigint NOT NULL
);


--
-- Name: version; Type: TABLE; Schema: reprise; Owner: -
--

CREATE TABLE reprise.version (
    number bigint NOT NULL
);


--
-- Data for Name: archive; Type: TABLE DATA; Schema: reprise; Owner: -
--

COPY reprise.archive (number, directory, last_event) FROM stdin;
\.


--
-- Data for Name: archived; Type: TABLE DATA; Schema: reprise; Owner: -
--

COPY reprise.archived (id, archive) FROM stdin;
\.


--
-- Data for Name: event; Type: TABLE DATA; Schema: reprise; Owner: -
--

COPY reprise.event (run, sequence, "time", body, output, hash) FROM stdin;
1	1	1577880001568	\\x7b226576656e74223a2272756e53746172746564222c2272756e223a226d7a3276222c2272756e626f6f6b223a226c617465222c226f70657261746f72223a22726f6f74222c226d616368696e65223a22766d222c226469726563746f7279223a222f746d702f7365727665642d62706a79397a72752f72756e626f6f6b73222c22737461727473496e4469726563746f7279223a747275652c22656e7669726f6e6d656e74223a2270726f64222c22636f6e66696775726174696f6e223a222f746d702f7365727665642d62706a79397a72752f726570726973652e636f6e66222c22746167223a226d6a736d35327132227d	\N	\\x53d458f81c635086f5597cf3fc90045afa158f21dc2a018435b9330c34f56e16
1	2	1577880001568	\\x7b226576656e74223a226f776e6572546f6f6b222c2265706f6368223a312c2270726f63657373223a31333332342c226f70657261746f72223a22726f6f7440766d222c227374616e646279223a66616c73657d	\N	\\xaf6d9ca8ff985ab2a665c6c738286c55ba356f06190197f2a59a57d504b34632
1	3	1577880001568	\\x7b226576656e74223a226f776e65724c656674222c22726561736f6e223a226465666572726564222c22756e74696c223a313537373933303430303030307d	\N	\\xc166b95ebbf5913411f5aa8b4b8173e7e7832c8cf6aceb128b2a810c065d7546
1	4	1577880001568	\\x7b226576656e74223a22616e6e6f7461746564222c226b696e64223a22616e7377657265644168656164222c227461736b223a7b2273746570223a22676f227d2c22617070726f766564223a747275652c22636f6d6d656e74223a22746865206368616e6765206973207265766965776564222c226279223a22726f6f7440766d222c226174223a313537373838303030303838327d	\N	\\x0b661de1c6910f7a7ccf6787a3daa046665517a023aa0f41c8bca350f48e7afe
2	1	1577880001452	\\x7b226576656e74223a2272756e53746172746564222c2272756e223a2233643868222c2272756e626f6f6b223a22666172222c226f70657261746f72223a22726f6f74222c226d616368696e65223a22766d222c226469726563746f7279223a222f746d702f7365727665642d62706a79397a72752f72756e626f6f6b73222c22737461727473496e4469726563746f7279223a747275652c22656e7669726f6e6d656e74223a2270726f64222c22636f6e66696775726174696f6e223a222f746d702f7365727665642d62706a79397a72752f726570726973652e636f6e66222c22746167223a223870313865366d61227d	\N	\\xbe7e5eaba90f9414f3a51f74c09383671faf913fd74be82b9d649e6017de2ff2
2	2	1577880001452	\\x7b226576656e74223a226f776e6572546f6f6b222c2265706f6368223a312c2270726f63657373223a31333337382c226f70657261746f72223a22726f6f7440766d222c227374616e646279223a66616c73657d	\N	\\x76fcd76f984469555c9b60d75d1a0b1448cad394aad243020b627d6030254df8
2	3	1577880001452	\\x7b226576656e74223a226f776e65724c656674222c22726561736f6e223a226465666572726564222c22756e74696c223a33323437373234383830303030307d	\N	\\x80f2b05520ab788d8f50a497f05b0276cd0ebc88d1b0202aa006e86d0cc3239b
2	4	1577880001452	\\x7b226576656e74223a22616e6e6f7461746564222c226b696e64223a22616e7377657265644168656164222c227461736b223a7b2273746570223a22676f227d2c22617070726f766564223a747275652c22636f6d6d656e74223a22746865206368616e6765206973207265766965776564222c226279223a22726f6f7440766d222c226174223a313537373838303030303638397d	\N	\\xef9db1d465356e4275babc80b0e636e1f92f3307cd6d747bbe280672b655aaf4
\.


--
-- Data for Name: head; Type: TABLE DATA; Schema: reprise; Owner: -
--

COPY reprise.head (run, epoch, events, hash, owner, lease_until) FROM stdin;
1	1	4	\\x0b661de1c6910f7a7ccf6787a3daa046665517a023aa0f41c8bca350f48e7afe	\N	\N
2	1	4	\\xef9db1d465356e4275babc80b0e636e1f92f3307cd6d747bbe280672b655aaf4	\N	\N
\.


--
-- Data for Name: held; Type: TABLE DATA; Schema: reprise; Owner: -
--

COPY reprise.held (name, run) FROM stdin;
\.


--
-- Data for Name: label; Type: TABLE DATA; Schema: reprise; Owner: -
--

COPY reprise.label (digest, shelf, run) FROM stdin;
\.


--
-- Data for Name: output; Type: TABLE DATA; Schema: reprise; Owner: -
--

COPY reprise.output (piece, run, key, stream, generation, "offset", length, bytes) FROM stdin;
\.


--
-- Data for Name: request; Type: TABLE DATA; Schema: reprise; Owner: -
--

COPY reprise.request (id, run, kind, step, by, taken, comment) FROM stdin;
\.


--
-- Data for Name: run; Type: TABLE DATA; Schema: reprise; Owner: -
--

COPY reprise.run (number, id, description, plan, sources, binding, start) FROM stdin;
1	mz2v	\\x7b226576656e74223a2272756e53746172746564222c2272756e223a226d7a3276222c2272756e626f6f6b223a226c617465222c226f70657261746f72223a22726f6f74222c226d616368696e65223a22766d222c226469726563746f7279223a222f746d702f7365727665642d62706a79397a72752f72756e626f6f6b73222c22737461727473496e4469726563746f7279223a747275652c22656e7669726f6e6d656e74223a2270726f64222c22636f6e66696775726174696f6e223a222f746d702f7365727665642d62706a79397a72752f726570726973652e636f6e66222c22746167223a226d6a736d35327132227d	\\x	\\x7b2272756e626f6f6b732f6c6174652e72756e626f6f6b223a2272756e626f6f6b206c617465207b5c6e696e7075742076657273696f6e203d205c22305c225c6e2073656372657420636861742066726f6d20656e76205c22434841545c22206e6f74696679205c2224636861745c22207374657020676f207b20636f6e6669726d205c2252656c65617365202476657273696f6e3f5c22207d5c6e7d5c6e227d	\\x7b22676976656e496e70757473223a5b2276657273696f6e225d2c2267726f757073223a7b7d2c22686f737473223a5b5d2c22696e70757473223a7b2276657273696f6e223a7b22737472696e67223a7b225f30223a226c617465227d7d7d7d	\\x9f94aee32a96b2e6d969c4ed18dee57170f26f0036dec95505c95eb7e2c92b69
2	3d8h	\\x7b226576656e74223a2272756e53746172746564222c2272756e223a2233643868222c2272756e626f6f6b223a22666172222c226f70657261746f72223a22726f6f74222c226d616368696e65223a22766d222c226469726563746f7279223a222f746d702f7365727665642d62706a79397a72752f72756e626f6f6b73222c22737461727473496e4469726563746f7279223a747275652c22656e7669726f6e6d656e74223a2270726f64222c22636f6e66696775726174696f6e223a222f746d702f7365727665642d62706a79397a72752f726570726973652e636f6e66222c22746167223a223870313865366d61227d	\\x	\\x7b2272756e626f6f6b732f6661722e72756e626f6f6b223a2272756e626f6f6b20666172207b5c6e696e7075742076657273696f6e203d205c22305c225c6e2073656372657420636861742066726f6d20656e76205c22434841545c22206e6f74696679205c2224636861745c22207374657020676f207b20636f6e6669726d205c2252656c65617365202476657273696f6e3f5c22207d5c6e7d5c6e227d	\\x7b22676976656e496e70757473223a5b2276657273696f6e225d2c2267726f757073223a7b7d2c22686f737473223a5b5d2c22696e70757473223a7b2276657273696f6e223a7b22737472696e67223a7b225f30223a22666172227d7d7d7d	\\xfb1428e20a4ac872691781537adf44aa0830b5201d54035e64a5daf53f116848
\.


--
-- Data for Name: setting; Type: TABLE DATA; Schema: reprise; Owner: -
--

COPY reprise.setting (name, value) FROM stdin;
\.


--
-- Data for Name: shared; Type: TABLE DATA; Schema: reprise; Owner: -
--

COPY reprise.shared (digest, bytes) FROM stdin;
\\x57409d603cfe713e5c0ea48d96790040a83c0af70568a660fd65e37eb781b018	\\x7b22626f6479223a5b7b2273746570223a7b225f30223a7b22616374696f6e223a7b22636f6e6669726d223a7b225f30223a7b22706965636573223a5b7b2274657874223a7b225f30223a2252656c6561736520227d7d2c7b226e616d65223a7b225f30223a2276657273696f6e227d7d2c7b2274657874223a7b225f30223a223f227d7d5d7d7d7d2c22636865636b73223a5b5d2c22646f63756d656e746174696f6e223a22222c22656e7669726f6e6d656e74223a302c226e616d65223a22676f222c226f6e4661696c757265223a2273746f70222c226f726967696e223a7b22636f6c756d6e223a35302c2266696c65223a2272756e626f6f6b732f6c6174652e72756e626f6f6b222c226c696e65223a337d2c226f757470757473223a5b5d2c2270617468223a22676f222c227265717569726573223a5b5d2c22726572756e4966496e746572727570746564223a66616c73652c22726f6c6c6261636b223a7b226e6f744e6565646564223a7b7d7d2c22756e6c657373223a5b5d7d7d7d5d2c22646f63756d656e746174696f6e223a22222c22656e7669726f6e6d656e7473223a5b7b226d65616e696e6773223a7b2276657273696f6e223a7b22696e707574223a7b225f30223a2276657273696f6e227d7d7d2c227368656c6c223a22227d5d2c2267726f757073223a5b5d2c22696e70757473223a5b7b2264656661756c7456616c7565223a7b22737472696e67223a7b225f30223a2230227d7d2c22646f63756d656e746174696f6e223a22222c226e616d65223a2276657273696f6e222c226f726967696e223a7b22636f6c756d6e223a372c2266696c65223a2272756e626f6f6b732f6c6174652e72756e626f6f6b222c226c696e65223a327d2c2274797065223a22737472696e67227d5d2c226c6f636b73223a5b5d2c226e616d65223a226c617465222c226f6e4661696c757265223a2273746f70222c226f726967696e223a7b22636f6c756d6e223a392c2266696c65223a2272756e626f6f6b732f6c6174652e72756e626f6f6b222c226c696e65223a317d2c227175657374696f6e73223a5b5d2c22726563656976657273223a5b7b2261646472657373223a7b22706965636573223a5b7b226e616d65223a7b225f30223a2263686174227d7d5d7d2c22656e7669726f6e6d656e74223a302c226f726967696e223a7b22636f6c756d6e223a33302c2266696c65223a2272756e626f6f6b732f6c6174652e72756e626f6f6b222c226c696e65223a337d2c2273656372657473223a5b7b22656e7669726f6e6d656e74223a302c226964223a2263686174222c226e616d65223a2263686174222c226f726967696e223a7b22636f6c756d6e223a392c2266696c65223a2272756e626f6f6b732f6c6174652e72756e626f6f6b222c226c696e65223a337d2c22736f75726365223a7b22656e7669726f6e6d656e74223a7b225f30223a2243484154227d7d7d5d7d5d2c227265706f727473223a5b5d2c2273656372657473223a5b5d7d
\\x9402774795ff1a0f6baa35b5ae9abd5b67e042de5604831c03575fb327a0fb55	\\x7b22626f6479223a5b7b2273746570223a7b225f30223a7b22616374696f6e223a7b22636f6e6669726d223a7b225f30223a7b22706965636573223a5b7b2274657874223a7b225f30223a2252656c6561736520227d7d2c7b226e616d65223a7b225f30223a2276657273696f6e227d7d2c7b2274657874223a7b225f30223a223f227d7d5d7d7d7d2c22636865636b73223a5b5d2c22646f63756d656e746174696f6e223a22222c22656e7669726f6e6d656e74223a302c226e616d65223a22676f222c226f6e4661696c757265223a2273746f70222c226f726967696e223a7b22636f6c756d6e223a35302c2266696c65223a2272756e626f6f6b732f6661722e72756e626f6f6b222c226c696e65223a337d2c226f757470757473223a5b5d2c2270617468223a22676f222c227265717569726573223a5b5d2c22726572756e4966496e746572727570746564223a66616c73652c22726f6c6c6261636b223a7b226e6f744e6565646564223a7b7d7d2c22756e6c657373223a5b5d7d7d7d5d2c22646f63756d656e746174696f6e223a22222c22656e7669726f6e6d656e7473223a5b7b226d65616e696e6773223a7b2276657273696f6e223a7b22696e707574223a7b225f30223a2276657273696f6e227d7d7d2c227368656c6c223a22227d5d2c2267726f757073223a5b5d2c22696e70757473223a5b7b2264656661756c7456616c7565223a7b22737472696e67223a7b225f30223a2230227d7d2c22646f63756d656e746174696f6e223a22222c226e616d65223a2276657273696f6e222c226f726967696e223a7b22636f6c756d6e223a372c2266696c65223a2272756e626f6f6b732f6661722e72756e626f6f6b222c226c696e65223a327d2c2274797065223a22737472696e67227d5d2c226c6f636b73223a5b5d2c226e616d65223a22666172222c226f6e4661696c757265223a2273746f70222c226f726967696e223a7b22636f6c756d6e223a392c2266696c65223a2272756e626f6f6b732f6661722e72756e626f6f6b222c226c696e65223a317d2c227175657374696f6e73223a5b5d2c22726563656976657273223a5b7b2261646472657373223a7b22706965636573223a5b7b226e616d65223a7b225f30223a2263686174227d7d5d7d2c22656e7669726f6e6d656e74223a302c226f726967696e223a7b22636f6c756d6e223a33302c2266696c65223a2272756e626f6f6b732f6661722e72756e626f6f6b222c226c696e65223a337d2c2273656372657473223a5b7b22656e7669726f6e6d656e74223a302c226964223a2263686174222c226e616d65223a2263686174222c226f726967696e223a7b22636f6c756d6e223a392c2266696c65223a2272756e626f6f6b732f6661722e72756e626f6f6b222c226c696e65223a337d2c22736f75726365223a7b22656e7669726f6e6d656e74223a7b225f30223a2243484154227d7d7d5d7d5d2c227265706f727473223a5b5d2c2273656372657473223a5b5d7d
\.


--
-- Data for Name: sharing; Type: TABLE DATA; Schema: reprise; Owner: -
--

COPY reprise.sharing (run, part, digest) FROM stdin;
1	plan	\\x57409d603cfe713e5c0ea48d96790040a83c0af70568a660fd65e37eb781b018
2	plan	\\x9402774795ff1a0f6baa35b5ae9abd5b67e042de5604831c03575fb327a0fb55
\.


--
-- Data for Name: shelf; Type: TABLE DATA; Schema: reprise; Owner: -
--

COPY reprise.shelf (number, runbook, name, environment, operator, not_started, outcome, runs, newest) FROM stdin;
\.


--
-- Data for Name: snapshot; Type: TABLE DATA; Schema: reprise; Owner: -
--

COPY reprise.snapshot (run, part, sequence, checksum, body) FROM stdin;
\.


--
-- Data for Name: summary; Type: TABLE DATA; Schema: reprise; Owner: -
--

COPY reprise.summary (run, runbook, title, operator, machine, hosts, started, ended, outcome, stopped, shelf, labelled) FROM stdin;
1	late	\N	root	vm	0	1577880001568	\N	\N	\\x7b226576656e74223a226f776e65724c656674222c22726561736f6e223a226465666572726564222c22756e74696c223a313537373933303430303030307d	0	0
2	far	\N	root	vm	0	1577880001452	\N	\N	\\x7b226576656e74223a226f776e65724c656674222c22726561736f6e223a226465666572726564222c22756e74696c223a33323437373234383830303030307d	0	0
\.


--
-- Data for Name: told; Type: TABLE DATA; Schema: reprise; Owner: -
--

COPY reprise.told (run, receiver, event, until) FROM stdin;
1	0	0	0
2	0	0	0
\.


--
-- Data for Name: version; Type: TABLE DATA; Schema: reprise; Owner: -
--

COPY reprise.version (number) FROM stdin;
5
\.


--
-- Name: archive_number_seq; Type: SEQUENCE SET; Schema: reprise; Owner: -
--

SELECT pg_catalog.setval('reprise.archive_number_seq', 1, false);


--
-- Name: output_piece_seq; Type: SEQUENCE SET; Schema: reprise; Owner: -
--

SELECT pg_catalog.setval('reprise.output_piece_seq', 1, false);


--
-- Name: request_id_seq; Type: SEQUENCE SET; Schema: reprise; Owner: -
--

SELECT pg_catalog.setval('reprise.request_id_seq', 1, false);


--
-- Name: run_number_seq; Type: SEQUENCE SET; Schema: reprise; Owner: -
--

SELECT pg_catalog.setval('reprise.run_number_seq', 2, true);


--
-- Name: shelf_number_seq; Type: SEQUENCE SET; Schema: reprise; Owner: -
--

SELECT pg_catalog.setval('reprise.shelf_number_seq', 1, false);


--
-- Name: archive archive_directory_key; Type: CONSTRAINT; Schema: reprise; Owner: -
--

ALTER TABLE ONLY reprise.archive
    ADD CONSTRAINT archive_directory_key UNIQUE (directory);


--
-- Name: archive archive_pkey; Type: CONSTRAINT; Schema: reprise; Owner: -
--

ALTER TABLE ONLY reprise.archive
    ADD CONSTRAINT archive_pkey PRIMARY KEY (number);


--
-- Name: archived archived_pkey; Type: CONSTRAINT; Schema: reprise; Owner: -
--

ALTER TABLE ONLY reprise.archived
    ADD CONSTRAINT archived_pkey PRIMARY KEY (id);


--
-- Name: event event_pkey; Type: CONSTRAINT; Schema: reprise; Owner: -
--

ALTER TABLE ONLY reprise.event
    ADD CONSTRAINT event_pkey PRIMARY KEY (run, sequence);


--
-- Name: head head_pkey; Type: CONSTRAINT; Schema: reprise; Owner: -
--

ALTER TABLE ONLY reprise.head
    ADD CONSTRAINT head_pkey PRIMARY KEY (run);


--
-- Name: held held_pkey; Type: CONSTRAINT; Schema: reprise; Owner: -
--

ALTER TABLE ONLY reprise.held
    ADD CONSTRAINT held_pkey PRIMARY KEY (name);


--
-- Name: label label_pkey; Type: CONSTRAINT; Schema: reprise; Owner: -
--

ALTER TABLE ONLY reprise.label
    ADD CONSTRAINT label_pkey PRIMARY KEY (digest, shelf, run);


--
-- Name: output output_pkey; Type: CONSTRAINT; Schema: reprise; Owner: -
--

ALTER TABLE ONLY reprise.output
    ADD CONSTRAINT output_pkey PRIMARY KEY (piece);


--
-- Name: request request_pkey; Type: CONSTRAINT; Schema: reprise; Owner: -
--

ALTER TABLE ONLY reprise.request
    ADD CONSTRAINT request_pkey PRIMARY KEY (id);


--
-- Name: run run_id_key; Type: CONSTRAINT; Schema: reprise; Owner: -
--

ALTER TABLE ONLY reprise.run
    ADD CONSTRAINT run_id_key UNIQUE (id);


--
-- Name: run run_pkey; Type: CONSTRAINT; Schema: reprise; Owner: -
--

ALTER TABLE ONLY reprise.run
    ADD CONSTRAINT run_pkey PRIMARY KEY (number);


--
-- Name: setting setting_pkey; Type: CONSTRAINT; Schema: reprise; Owner: -
--

ALTER TABLE ONLY reprise.setting
    ADD CONSTRAINT setting_pkey PRIMARY KEY (name);


--
-- Name: shared shared_pkey; Type: CONSTRAINT; Schema: reprise; Owner: -
--

ALTER TABLE ONLY reprise.shared
    ADD CONSTRAINT shared_pkey PRIMARY KEY (digest);


--
-- Name: sharing sharing_pkey; Type: CONSTRAINT; Schema: reprise; Owner: -
--

ALTER TABLE ONLY reprise.sharing
    ADD CONSTRAINT sharing_pkey PRIMARY KEY (run, part);


--
-- Name: shelf shelf_pkey; Type: CONSTRAINT; Schema: reprise; Owner: -
--

ALTER TABLE ONLY reprise.shelf
    ADD CONSTRAINT shelf_pkey PRIMARY KEY (number);


--
-- Name: snapshot snapshot_pkey; Type: CONSTRAINT; Schema: reprise; Owner: -
--

ALTER TABLE ONLY reprise.snapshot
    ADD CONSTRAINT snapshot_pkey PRIMARY KEY (run, part);


--
-- Name: summary summary_pkey; Type: CONSTRAINT; Schema: reprise; Owner: -
--

ALTER TABLE ONLY reprise.summary
    ADD CONSTRAINT summary_pkey PRIMARY KEY (run);


--
-- Name: told told_pkey; Type: CONSTRAINT; Schema: reprise; Owner: -
--

ALTER TABLE ONLY reprise.told
    ADD CONSTRAINT told_pkey PRIMARY KEY (run, receiver);


--
-- Name: head_by_owner; Type: INDEX; Schema: reprise; Owner: -
--

CREATE INDEX head_by_owner ON reprise.head USING btree (owner) WHERE (owner IS NOT NULL);


--
-- Name: held_by_run; Type: INDEX; Schema: reprise; Owner: -
--

CREATE INDEX held_by_run ON reprise.held USING btree (run);


--
-- Name: label_by_run; Type: INDEX; Schema: reprise; Owner: -
--

CREATE INDEX label_by_run ON reprise.label USING btree (run);


--
-- Name: output_by_offset; Type: INDEX; Schema: reprise; Owner: -
--

CREATE UNIQUE INDEX output_by_offset ON reprise.output USING btree (run, key, stream, generation, "offset");


--
-- Name: request_by_run; Type: INDEX; Schema: reprise; Owner: -
--

CREATE INDEX request_by_run ON reprise.request USING btree (run);


--
-- Name: request_waiting; Type: INDEX; Schema: reprise; Owner: -
--

CREATE INDEX request_waiting ON reprise.request USING btree (run) WHERE (taken IS NULL);


--
-- Name: sharing_by_digest; Type: INDEX; Schema: reprise; Owner: -
--

CREATE INDEX sharing_by_digest ON reprise.sharing USING btree (digest, run);


--
-- Name: summary_by_end; Type: INDEX; Schema: reprise; Owner: -
--

CREATE INDEX summary_by_end ON reprise.summary USING btree (shelf, ended);


--
-- Name: summary_by_shelf; Type: INDEX; Schema: reprise; Owner: -
--

CREATE INDEX summary_by_shelf ON reprise.summary USING btree (shelf, run);


--
-- Name: summary_open; Type: INDEX; Schema: reprise; Owner: -
--

CREATE INDEX summary_open ON reprise.summary USING btree (run) WHERE (outcome IS NULL);


--
-- Name: summary_unlabelled; Type: INDEX; Schema: reprise; Owner: -
--

CREATE INDEX summary_unlabelled ON reprise.summary USING btree (run) WHERE (
CASE
    WHEN ((shelf <> 0) AND (labelled <> ended)) THEN 1
    ELSE 0
END = 1);


--
-- Name: event event_run_fkey; Type: FK CONSTRAINT; Schema: reprise; Owner: -
--

ALTER TABLE ONLY reprise.event
    ADD CONSTRAINT event_run_fkey FOREIGN KEY (run) REFERENCES reprise.run(number);


--
-- Name: head head_run_fkey; Type: FK CONSTRAINT; Schema: reprise; Owner: -
--

ALTER TABLE ONLY reprise.head
    ADD CONSTRAINT head_run_fkey FOREIGN KEY (run) REFERENCES reprise.run(number);


--
-- Name: held held_run_fkey; Type: FK CONSTRAINT; Schema: reprise; Owner: -
--

ALTER TABLE ONLY reprise.held
    ADD CONSTRAINT held_run_fkey FOREIGN KEY (run) REFERENCES reprise.run(number);


--
-- Name: label label_run_fkey; Type: FK CONSTRAINT; Schema: reprise; Owner: -
--

ALTER TABLE ONLY reprise.label
    ADD CONSTRAINT label_run_fkey FOREIGN KEY (run) REFERENCES reprise.run(number) ON DELETE CASCADE;


--
-- Name: output output_run_fkey; Type: FK CONSTRAINT; Schema: reprise; Owner: -
--

ALTER TABLE ONLY reprise.output
    ADD CONSTRAINT output_run_fkey FOREIGN KEY (run) REFERENCES reprise.run(number);


--
-- Name: request request_run_fkey; Type: FK CONSTRAINT; Schema: reprise; Owner: -
--

ALTER TABLE ONLY reprise.request
    ADD CONSTRAINT request_run_fkey FOREIGN KEY (run) REFERENCES reprise.run(number);


--
-- Name: sharing sharing_digest_fkey; Type: FK CONSTRAINT; Schema: reprise; Owner: -
--

ALTER TABLE ONLY reprise.sharing
    ADD CONSTRAINT sharing_digest_fkey FOREIGN KEY (digest) REFERENCES reprise.shared(digest);


--
-- Name: sharing sharing_run_fkey; Type: FK CONSTRAINT; Schema: reprise; Owner: -
--

ALTER TABLE ONLY reprise.sharing
    ADD CONSTRAINT sharing_run_fkey FOREIGN KEY (run) REFERENCES reprise.run(number);


--
-- Name: snapshot snapshot_run_fkey; Type: FK CONSTRAINT; Schema: reprise; Owner: -
--

ALTER TABLE ONLY reprise.snapshot
    ADD CONSTRAINT snapshot_run_fkey FOREIGN KEY (run) REFERENCES reprise.run(number) ON DELETE CASCADE;


--
-- Name: summary summary_run_fkey; Type: FK CONSTRAINT; Schema: reprise; Owner: -
--

ALTER TABLE ONLY reprise.summary
    ADD CONSTRAINT summary_run_fkey FOREIGN KEY (run) REFERENCES reprise.run(number);


--
-- Name: told told_run_fkey; Type: FK CONSTRAINT; Schema: reprise; Owner: -
--

ALTER TABLE ONLY reprise.told
    ADD CONSTRAINT told_run_fkey FOREIGN KEY (run) REFERENCES reprise.run(number);


--
-- PostgreSQL database dump complete
--


