/** The tables of the help desk in SQL, and the statements that both peers use for their pages. */
import { COMMENT, LIMITS, LISTED } from "../requests.ts";
import { STATUSES } from "../schema.ts";

export interface Dialect {
  /** The type of a list of texts. */
  readonly list: string;
  /** The type and the default of the time at which a row was inserted. */
  readonly created: string;
  /** What follows the list of a table's columns. */
  readonly options: string;
}

/** An index of Khonsu orders equal values by the key, so those for pages end with it here. */
export function sqlSchema({ list, created, options }: Dialect): string {
  return `
create table agents (
  id text primary key, name text not null, team text not null, languages ${list} not null,
  signature text not null, open_tickets integer not null check (open_tickets >= 0)
) ${options};
create table customers (
  id text primary key, email text not null unique, name text not null, company text not null, phone text,
  street text not null, city text not null, country text not null, plan text not null,
  products ${list} not null, notes text not null, tickets integer not null
) ${options};
create table tickets (
  id text primary key, customer text not null references customers, agent text not null references agents,
  subject text not null, description text not null,
  status text not null default 'open' check (status in ('${STATUSES.join("', '")}')),
  priority integer not null check (priority between 1 and 4),
  channel text not null, product text not null, tags ${list} not null, mail_id text not null unique,
  comments integer not null default 0, revision integer not null default 0, created ${created} not null
) ${options};
create index by_customer on tickets (customer, id);
create index by_agent on tickets (agent, status, priority, id);
create table comments (
  ticket text not null references tickets, number integer not null, author text not null,
  body text not null check (body <> ''), created ${created} not null, primary key (ticket, number)
) ${options};`;
}

/** Each takes the text of its parameter. */
export const PAGES = {
  comments: (ticket: string) =>
    `select ${COMMENT} from comments where ticket = ${ticket} order by number desc limit ${LIMITS.comments}`,
  inbox: (agent: string) =>
    `select ${LISTED} from tickets where agent = ${agent} and status = 'open'
    order by priority, id limit ${LIMITS.inbox}`,
  tickets: (customer: string) =>
    `select ${LISTED} from tickets where customer = ${customer} order by id limit ${LIMITS.tickets}`,
};
