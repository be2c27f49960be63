-- A lending library, in the style of pg_dump --clean --if-exists --inserts.

\restrict 4kQ9z

SET statement_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET row_security = off;

ALTER TABLE IF EXISTS ONLY public.loans DROP CONSTRAINT IF EXISTS loans_reader_fkey;
DROP INDEX IF EXISTS public.loans_due_idx;
ALTER TABLE IF EXISTS ONLY public.readers DROP CONSTRAINT IF EXISTS readers_pkey;
ALTER TABLE IF EXISTS public.readers ALTER COLUMN id DROP DEFAULT;
DROP SEQUENCE IF EXISTS public.readers_id_seq;
DROP TABLE IF EXISTS public.readers;
DROP TABLE IF EXISTS public.loans;
DROP TABLE IF EXISTS archive.books;
DROP SCHEMA IF EXISTS archive;

CREATE SCHEMA archive;
ALTER SCHEMA archive OWNER TO librarian;
CREATE EXTENSION IF NOT EXISTS pgcrypto WITH SCHEMA public;
SET default_tablespace = '';

CREATE TABLE archive.books (
    id bigint NOT NULL,
    title character varying(200) NOT NULL,
    topics text[] DEFAULT '{new,"not read"}'::text[],
    details jsonb DEFAULT '{"copies": 1}'::jsonb,
    cover bytea DEFAULT '\x0a0b'::bytea,
    scans bytea[]
);
ALTER TABLE archive.books OWNER TO librarian;
COMMENT ON COLUMN archive.books.title IS 'As printed; not translated';
ALTER TABLE archive.books ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME archive.books_id_seq
    START WITH 500
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE public.loans (
    reader integer NOT NULL,
    book bigint,
    state character varying(8) DEFAULT 'out'::character varying NOT NULL,
    fee numeric(6,2) DEFAULT 0,
    due date DEFAULT CURRENT_DATE,
    CONSTRAINT loans_fee_check CHECK (((fee >= (0)::numeric) AND (fee <> ALL (ARRAY[13.0, (17)::numeric])))),
    CONSTRAINT loans_state_check CHECK (((state)::text = ANY ((ARRAY['out'::character varying, 'back'::character varying])::text[])))
);

CREATE TABLE public.readers (
    id integer NOT NULL,
    name text NOT NULL,
    card uuid DEFAULT gen_random_uuid() NOT NULL,
    joined timestamp(3) with time zone DEFAULT now() NOT NULL
);
CREATE SEQUENCE public.readers_id_seq
    AS integer
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;
ALTER TABLE public.readers_id_seq OWNER TO librarian;
ALTER SEQUENCE public.readers_id_seq OWNED BY public.readers.id;
ALTER TABLE ONLY public.readers ALTER COLUMN id SET DEFAULT nextval('public.readers_id_seq'::regclass);

INSERT INTO archive.books OVERRIDING SYSTEM VALUE VALUES (500, 'Tides', NULL, '{}', '\x', NULL);
INSERT INTO archive.books (cover, title, id, topics, scans) VALUES
	('\xdead', '\xdead', 1, '{sea,"a \"b\", {c}",it''s,NULL,""}', '{"\\xbeef"}'),
	('\x', '{x}', 2, '{}', NULL);
INSERT INTO public.loans VALUES (7, 500, 'out', 1.50, '2027-02-01');
INSERT INTO public.readers VALUES (7, 'Noor', '0e3b6c52-9d0a-4f57-8d53-3f1c6a2b7e10', '2026-05-01 08:00:00.25+00');
SELECT pg_catalog.setval('archive.books_id_seq', 500, true);
SELECT pg_catalog.setval('public.readers_id_seq', 40, true);

ALTER TABLE ONLY archive.books
    ADD CONSTRAINT books_pkey PRIMARY KEY (id);
ALTER TABLE ONLY public.readers
    ADD CONSTRAINT readers_card_key UNIQUE (card);
ALTER TABLE ONLY public.readers
    ADD CONSTRAINT readers_pkey PRIMARY KEY (id);
CREATE INDEX loans_due_idx ON public.loans USING btree (due DESC NULLS LAST, state varchar_pattern_ops);
ALTER TABLE ONLY public.loans
    ADD CONSTRAINT loans_book_fkey FOREIGN KEY (book) REFERENCES archive.books(id) ON DELETE SET NULL;
ALTER TABLE ONLY public.loans
    ADD CONSTRAINT loans_reader_fkey FOREIGN KEY (reader) REFERENCES public.readers(id) ON DELETE CASCADE;

\unrestrict 4kQ9z
