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
    stopped bytea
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
-- Data for Name: event; Type: TABLE DATA; Schema: reprise; Owner: -
--

COPY reprise.event (run, sequence, "time", body, output, hash) FROM stdin;
1	1	1798225380638	\\x7b226576656e74223a2272756e53746172746564222c2272756e223a2230326339222c2272756e626f6f6b223a2261736b73222c226f70657261746f72223a22616461222c226d616368696e65223a22766d222c226469726563746f7279223a222f746d702f7365727665642d7a6c7176736d73772f72756e626f6f6b732f7465616d222c226c65617665734e6f746573223a747275652c22737461727473496e4469726563746f7279223a747275652c226c69737465644e616d65223a227465616d2f61736b73222c2273746172744b6579223a2232633937616438646565633830626332613730316131336636666462373237342d3330613237353166303333343365353530626166656535346233616631303464227d	\N	\\x1d45874f81df0527fc5bd38a3cbff2c46c7d448a3f62b5727fde1d64c7864b9f
1	2	1798225380638	\\x7b226576656e74223a226f776e6572546f6f6b222c2265706f6368223a312c2270726f63657373223a3530352c226f70657261746f72223a2261646140766d227d	\N	\\x931b4a63a622248f03fc8d95b461010c2420205f9cdbddeae2a5ee6bbf5a64b3
1	3	1798225380638	\\x7b226576656e74223a226f776e65724c656674222c22726561736f6e223a22717565756564227d	\N	\\xb2890434800e4afe2a9a1bbbff884625eb81a27dbc14f84274f50a67d4887cef
1	4	1798225383966	\\x7b226576656e74223a226f776e6572546f6f6b222c2265706f6368223a322c2270726f63657373223a313134312c226f70657261746f72223a2261646140766d227d	\N	\\x2b2d6002520c470473be9067727ff3a0bd4ec45eab9cc19fed9daa483eacd33c
1	5	1798225384205	\\x7b226576656e74223a227374657053746172746564222c2273746570223a7b2270617468223a22676f227d2c22686f737473223a5b6e756c6c5d7d	\N	\\x0d6c4e247bae78adac5f1efd2cab88d01d1467df51e2b564e16dc79a3b78fac3
1	6	1798225385218	\\x7b226576656e74223a2273746f70526571756573746564222c226279223a22616461227d	\N	\\x1778bab0c03457c4b6e723250cf31d4128cdaf94134b83d623793f03acd890c0
1	7	1798225385218	\\x7b226576656e74223a226f776e65724c656674222c22726561736f6e223a226465746163686564227d	\N	\\x6e9665e9039795b4921a6942761f3a72f6cefd0be607746a5814765d311969e7
\.


--
-- Data for Name: head; Type: TABLE DATA; Schema: reprise; Owner: -
--

COPY reprise.head (run, epoch, events, hash, owner, lease_until) FROM stdin;
1	2	7	\\x6e9665e9039795b4921a6942761f3a72f6cefd0be607746a5814765d311969e7	\N	\N
\.


--
-- Data for Name: held; Type: TABLE DATA; Schema: reprise; Owner: -
--

COPY reprise.held (name, run) FROM stdin;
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
1	1	stop	\N	ada	6	\N
\.


--
-- Data for Name: run; Type: TABLE DATA; Schema: reprise; Owner: -
--

COPY reprise.run (number, id, description, plan, sources, binding, start) FROM stdin;
1	02c9	\\x7b226576656e74223a2272756e53746172746564222c2272756e223a2230326339222c2272756e626f6f6b223a2261736b73222c226f70657261746f72223a22616461222c226d616368696e65223a22766d222c226469726563746f7279223a222f746d702f7365727665642d7a6c7176736d73772f72756e626f6f6b732f7465616d222c226c65617665734e6f746573223a747275652c22737461727473496e4469726563746f7279223a747275652c226c69737465644e616d65223a227465616d2f61736b73222c2273746172744b6579223a2232633937616438646565633830626332613730316131336636666462373237342d3330613237353166303333343365353530626166656535346233616631303464227d	\\x7b22626f6479223a5b7b2273746570223a7b225f30223a7b22616374696f6e223a7b22636f6e6669726d223a7b225f30223a7b22706965636573223a5b7b2274657874223a7b225f30223a22436f6e74696e75653f227d7d5d7d7d7d2c22636865636b73223a5b5d2c22646f63756d656e746174696f6e223a22222c22656e7669726f6e6d656e74223a302c226e616d65223a22676f222c226f6e4661696c757265223a2273746f70222c226f726967696e223a7b22636f6c756d6e223a362c2266696c65223a2272756e626f6f6b732f7465616d2f61736b732e72756e626f6f6b222c226c696e65223a327d2c226f757470757473223a5b5d2c2270617468223a22676f222c227265717569726573223a5b5d2c22726572756e4966496e746572727570746564223a66616c73652c22726f6c6c6261636b223a7b226e6f744e6565646564223a7b7d7d2c22756e6c657373223a5b5d7d7d7d5d2c22646f63756d656e746174696f6e223a22222c22656e7669726f6e6d656e7473223a5b7b226d65616e696e6773223a7b7d2c227368656c6c223a22227d5d2c2267726f757073223a5b5d2c22696e70757473223a5b5d2c226c65617665734661696c6564486f7374734f7574223a747275652c226c6f636b73223a5b5d2c226e616d65223a2261736b73222c226f6e4661696c757265223a2273746f70222c226f726967696e223a7b22636f6c756d6e223a392c2266696c65223a2272756e626f6f6b732f7465616d2f61736b732e72756e626f6f6b222c226c696e65223a317d2c227175657374696f6e73223a5b5d2c227265706f727473223a5b5d2c2273656372657473223a5b5d7d	\\x7b2272756e626f6f6b732f7465616d2f61736b732e72756e626f6f6b223a2272756e626f6f6b2061736b73207b5c6e7374657020676f207b20636f6e6669726d205c22436f6e74696e75653f5c22207d5c6e7d5c6e222c2272756e626f6f6b732f7465616d2f736974652e72756e626f6f6b223a22227d	\\x7b2267726f757073223a7b7d2c22686f737473223a5b5d2c22696e70757473223a7b7d7d	\\x38a2d20bca1a37c2900fa089b875c564dda17fbf1c25511f718ef550d16cebb7
\.


--
-- Data for Name: setting; Type: TABLE DATA; Schema: reprise; Owner: -
--

COPY reprise.setting (name, value) FROM stdin;
people	address\thttp://127.0.0.1:38151\n00000000000000000000000000000000\twrite\tada\t4102444800000\tteam/asks\nmerged\tvm\nrevoked\troot\n
\.


--
-- Data for Name: summary; Type: TABLE DATA; Schema: reprise; Owner: -
--

COPY reprise.summary (run, runbook, title, operator, machine, hosts, started, ended, outcome, stopped) FROM stdin;
1	asks	\N	ada	vm	0	1798225380638	\N	\N	\\x7b226576656e74223a226f776e65724c656674222c22726561736f6e223a226465746163686564227d
\.


--
-- Data for Name: told; Type: TABLE DATA; Schema: reprise; Owner: -
--

COPY reprise.told (run, receiver, event, until) FROM stdin;
\.


--
-- Data for Name: version; Type: TABLE DATA; Schema: reprise; Owner: -
--

COPY reprise.version (number) FROM stdin;
2
\.


--
-- Name: output_piece_seq; Type: SEQUENCE SET; Schema: reprise; Owner: -
--

SELECT pg_catalog.setval('reprise.output_piece_seq', 1, false);


--
-- Name: request_id_seq; Type: SEQUENCE SET; Schema: reprise; Owner: -
--

SELECT pg_catalog.setval('reprise.request_id_seq', 1, true);


--
-- Name: run_number_seq; Type: SEQUENCE SET; Schema: reprise; Owner: -
--

SELECT pg_catalog.setval('reprise.run_number_seq', 1, true);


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
-- Name: held_by_run; Type: INDEX; Schema: reprise; Owner: -
--

CREATE INDEX held_by_run ON reprise.held USING btree (run);


--
-- Name: output_by_offset; Type: INDEX; Schema: reprise; Owner: -
--

CREATE UNIQUE INDEX output_by_offset ON reprise.output USING btree (run, key, stream, generation, "offset");


--
-- Name: request_waiting; Type: INDEX; Schema: reprise; Owner: -
--

CREATE INDEX request_waiting ON reprise.request USING btree (run) WHERE (taken IS NULL);


--
-- Name: summary_by_runbook; Type: INDEX; Schema: reprise; Owner: -
--

CREATE INDEX summary_by_runbook ON reprise.summary USING btree (runbook, run);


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


