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
    shelf bigint DEFAULT 0 NOT NULL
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
1	1	1799441885930	\\x7b226576656e74223a2272756e53746172746564222c2272756e223a2262387978222c2272756e626f6f6b223a22776f726b222c227469746c65223a22412072756e207769746820616e6e6f746174696f6e73222c226f70657261746f72223a22616461222c226d616368696e65223a22766d222c226469726563746f7279223a222f746d702f726570726973652d616e6e6f74617465642d72756e222c22737461727473496e4469726563746f7279223a747275652c22746167223a2265326a776d717432222c227374617274526561736f6e223a22494e432d37227d	\N	\\xb94494bcfe81e91d74b639b0211c750373f0e3efdb08bc4f45f97252c46ba2ea
1	2	1799441885930	\\x7b226576656e74223a226f776e6572546f6f6b222c2265706f6368223a312c2270726f63657373223a32373136382c226f70657261746f72223a2261646140766d222c227374616e646279223a66616c73657d	\N	\\x26d01ec7fa58a4825628fb34a4cbe116645e36ef46e7d9a4974d1d9091c0921b
1	3	1799441886088	\\x7b226576656e74223a227374657053746172746564222c2273746570223a7b2270617468223a226c6f6f6b227d2c22686f737473223a5b6e756c6c5d7d	\N	\\x51d447e3629195e09235abb455ba1023d3ec9121373fed58abd7977655067f9e
1	4	1799441886658	\\x7b226576656e74223a22686f737447726565746564222c22626f6f744944223a2233663434653565662d363531332d346635312d623031612d376163636532313763643761222c226469726563746f72794944223a2232666268793472377476777468753532713264387a77617a34222c22667265654279746573223a36333133313339343034387d	\N	\\xaf2e5e74b75428d0430d0c631dea682bf9a71f006e7785efaeb0967ac57383e5
1	5	1799441886658	\\x7b226576656e74223a22617474656d707453746172746564222c227461736b223a7b2273746570223a226c6f6f6b227d2c22617474656d7074223a7b226b6579223a22312e31222c226e756d626572223a312c22707572706f7365223a22666f7277617264227d7d	\N	\\x6b5f94b5ff7fff7d411ff85831fcf234e98d5c425ca23dd5511825eb4940a418
1	6	1799441886753	\\x7b226576656e74223a2270726f6265416e737765726564222c226b6579223a22312e31222c22616e73776572223a7b227374616765223a22636865636b222c22696e646578223a302c22616e73776572223a22646f65734e6f74486f6c64222c22737461747573223a312c2274696d65644f7574223a66616c73652c2274657874223a22222c226572726f7254657874223a22222c227472756e6361746564223a66616c73652c226475726174696f6e223a36307d2c226c6f674f6666736574223a32357d	\N	\\xadfa3481fb5d3271be8237c3ae86039ff73796df5fd366e128d7faa4ab89845a
1	7	1799441886754	\\x7b226576656e74223a2265786368616e6765456e646564222c226b6579223a22312e31222c22656e64223a7b2276657264696374223a22636865636b4661696c6564222c226e756d626572223a302c2274696d65644f7574223a66616c73652c2263616e63656c6c6564223a66616c73652c226f757470757453697a65223a302c226572726f7253697a65223a302c226c6f6753697a65223a32357d2c226d61794c61636b4f7574707574223a66616c73657d	\N	\\x035b19f94cc3cd4188c2eb01cbab55d5f872871c17034589438fb631a8b7e9c1
1	8	1799441886754	\\x7b226576656e74223a227461736b456e646564222c227461736b223a7b2273746570223a226c6f6f6b227d2c226f7574636f6d65223a7b226f7574636f6d65223a226661696c6564222c226661696c757265223a7b226661696c757265223a22636865636b222c226e756d626572223a307d7d7d	\N	\\x9576f82a26e926064aa83654b32d4811bb630f8b7d5033de33db7fae60b492bc
1	9	1799441886754	\\x7b226576656e74223a2272756e456e646564222c226f7574636f6d65223a226661696c6564227d	\N	\\x500c3a6cf51ed0365409102a287eb688c0488287475b0e97c2ca55bbdd2f9827
1	10	1799441886754	\\x7b226576656e74223a22616e6e6f7461746564222c226b696e64223a227368656c6c4f70656e6564222c227461736b223a7b2273746570223a226c6f6f6b227d2c22636f6d6d616e64223a22657869742033222c226279223a2261646140766d222c226174223a313739393434313838373939367d	\N	\\xec3a7016975fc7f94ad0e379d58cb4375ffb7fb28e801a0dd18647a441f28c1d
1	11	1799441886754	\\x7b226576656e74223a22616e6e6f7461746564222c226b696e64223a227368656c6c436c6f736564222c227461736b223a7b2273746570223a226c6f6f6b227d2c22636f6d6d616e64223a22657869742033222c22737461747573223a332c226279223a2261646140766d222c226174223a313739393434313838383132327d	\N	\\xceb04d13b7a8c280e97a81796b66d084286b15f7543ee903cc62e674bd2bfc60
1	12	1799441886754	\\x7b226576656e74223a22616e6e6f7461746564222c226b696e64223a227368656c6c4f70656e6564222c227461736b223a7b2273746570223a226c6f6f6b227d2c22636f6d6d616e64223a2266616c7365222c22636865636b223a22636865636b2031222c226279223a2261646140766d222c226174223a313739393434313838383933337d	\N	\\x8a673bc6a4b82a0b95f046b4710ff4ad273e83512b86f6c87651d6deb8cb70db
1	13	1799441886754	\\x7b226576656e74223a22616e6e6f7461746564222c226b696e64223a227368656c6c436c6f736564222c227461736b223a7b2273746570223a226c6f6f6b227d2c22636f6d6d616e64223a2266616c7365222c22737461747573223a312c226279223a2261646140766d222c226174223a313739393434313838393132387d	\N	\\x82287bd3bb4c0b34f47f47db3c2e10ac3aaf41d3c8a03ffe221ff6c5251753ce
1	14	1799441886754	\\x7b226576656e74223a22616e6e6f7461746564222c226b696e64223a226e6f7465222c2274657874223a22746865206469736b207761732066756c6c222c226279223a2261646140766d222c226174223a313739393434313838393633367d	\N	\\x211e6cb6b2948d2eb5c5a1bb4b26f9ef70f7e4ba7e303f4cb237e3c877549b45
\.


--
-- Data for Name: head; Type: TABLE DATA; Schema: reprise; Owner: -
--

COPY reprise.head (run, epoch, events, hash, owner, lease_until) FROM stdin;
1	1	14	\\x211e6cb6b2948d2eb5c5a1bb4b26f9ef70f7e4ba7e303f4cb237e3c877549b45	\N	\N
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
\.


--
-- Data for Name: run; Type: TABLE DATA; Schema: reprise; Owner: -
--

COPY reprise.run (number, id, description, plan, sources, binding, start) FROM stdin;
1	b8yx	\\x7b226576656e74223a2272756e53746172746564222c2272756e223a2262387978222c2272756e626f6f6b223a22776f726b222c227469746c65223a22412072756e207769746820616e6e6f746174696f6e73222c226f70657261746f72223a22616461222c226d616368696e65223a22766d222c226469726563746f7279223a222f746d702f726570726973652d616e6e6f74617465642d72756e222c22737461727473496e4469726563746f7279223a747275652c22746167223a2265326a776d717432222c227374617274526561736f6e223a22494e432d37227d	\\x7b22626f6479223a5b7b2273746570223a7b225f30223a7b22636865636b73223a5b7b2269734c617374696e67223a66616c73652c2269734e656761746564223a66616c73652c226f726967696e223a7b22636f6c756d6e223a32312c2266696c65223a22776f726b2e72756e626f6f6b222c226c696e65223a327d2c227375626a656374223a7b22636f6465223a7b225f30223a7b2269735368656c6c223a747275652c226f726967696e223a7b22636f6c756d6e223a32312c2266696c65223a22776f726b2e72756e626f6f6b222c226c696e65223a327d2c2274657874223a2266616c7365227d7d7d2c2274657874223a2266616c7365227d5d2c22646f63756d656e746174696f6e223a22222c22656e7669726f6e6d656e74223a302c226e616d65223a226c6f6f6b222c226f6e4661696c757265223a2273746f70222c226f726967696e223a7b22636f6c756d6e223a382c2266696c65223a22776f726b2e72756e626f6f6b222c226c696e65223a327d2c226f757470757473223a5b5d2c2270617468223a226c6f6f6b222c227265717569726573223a5b5d2c22726572756e4966496e746572727570746564223a66616c73652c22726f6c6c6261636b223a7b226e6f744e6565646564223a7b7d7d2c22756e6c657373223a5b5d7d7d7d5d2c22646f63756d656e746174696f6e223a22222c22656e7669726f6e6d656e7473223a5b7b226d65616e696e6773223a7b7d2c227368656c6c223a22227d5d2c2267726f757073223a5b5d2c22696e70757473223a5b5d2c226c6f636b73223a5b5d2c226e616d65223a22776f726b222c226f6e4661696c757265223a2273746f70222c226f726967696e223a7b22636f6c756d6e223a392c2266696c65223a22776f726b2e72756e626f6f6b222c226c696e65223a317d2c227175657374696f6e73223a5b5d2c227265706f727473223a5b5d2c2273656372657473223a5b5d2c227469746c65223a22412072756e207769746820616e6e6f746174696f6e73227d	\\x7b22776f726b2e72756e626f6f6b223a2272756e626f6f6b20776f726b205c22412072756e207769746820616e6e6f746174696f6e735c22207b5c6e202073746570206c6f6f6b207b20636865636b206066616c736560207d5c6e7d5c6e227d	\\x7b2267726f757073223a7b7d2c22686f737473223a5b5d2c22696e70757473223a7b7d7d	\\x8eea750788891d944e25fbb4c8ed6bf83d9d36d50fd7292177a0271fb2bbb516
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
\.


--
-- Data for Name: sharing; Type: TABLE DATA; Schema: reprise; Owner: -
--

COPY reprise.sharing (run, part, digest) FROM stdin;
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

COPY reprise.summary (run, runbook, title, operator, machine, hosts, started, ended, outcome, stopped, shelf) FROM stdin;
1	work	A run with annotations	ada	vm	0	1799441885930	1799441886754	failed	\N	0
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
4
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

SELECT pg_catalog.setval('reprise.run_number_seq', 1, true);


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


