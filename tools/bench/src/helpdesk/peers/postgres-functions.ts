/** The six transactions in PL/pgSQL. They return JSON, as the functions on a node do. */
import { CONTACT } from "../requests.ts";
import { PAGES } from "./schema.ts";

const rowsOf = (select: string) => `array(select page from (${select}) page)`;

/** A query is `stable`, so all of its statements see one snapshot, also under read committed. */
export const FUNCTIONS_SQL = `
create function "viewTicket"(p_ticket text) returns json as $$
begin
  return (
    select json_build_object(
      'ticket', t,
      'customer', (select contact from (select ${CONTACT} from customers where id = t.customer) contact),
      'agent', (select name from agents where id = t.agent),
      'comments', ${rowsOf(PAGES.comments("p_ticket"))})
    from tickets t where id = p_ticket);
end $$ language plpgsql stable;

create function inbox(p_agent text) returns json as $$
begin
  return (
    select json_build_object('open', open_tickets, 'tickets', ${rowsOf(PAGES.inbox("p_agent"))})
    from agents where id = p_agent);
end $$ language plpgsql stable;

create function "findCustomer"(p_email text) returns json as $$
begin
  return (
    select json_build_object('customer', c, 'tickets', ${rowsOf(PAGES.tickets("c.id"))})
    from customers c where email = p_email);
end $$ language plpgsql stable;

create function reply(p_ticket text, p_author text, p_body text) returns json as $$
declare
  v_number integer;
begin
  update tickets set comments = comments + 1 where id = p_ticket returning comments into v_number;
  insert into comments (ticket, number, author, body) values (p_ticket, v_number, p_author, p_body);
  return to_json(v_number);
end $$ language plpgsql;

create function "openTicket"(
  p_customer text, p_agent text, p_priority integer, p_subject text, p_description text
) returns json as $$
declare
  v_id text;
begin
  update customers set tickets = tickets + 1 where id = p_customer returning id || '/' || tickets into v_id;
  insert into tickets (id, customer, agent, subject, description, priority, mail_id, channel, product, tags)
  values (v_id, p_customer, p_agent, p_subject, p_description, p_priority, '<' || v_id || '@example.com>',
    'web', 'unknown', '{new}');
  update agents set open_tickets = open_tickets + 1 where id = p_agent;
  return to_json(v_id);
end $$ language plpgsql;

create function triage(p_ticket text, p_agent text, p_status text, p_tag text) returns json as $$
declare
  v_old record;
  v_loses text;
  v_gains text := case when p_status = 'open' then p_agent end;
begin
  select agent, status, revision into v_old from tickets where id = p_ticket for no key update;
  update tickets set agent = p_agent, status = p_status, tags = array['triaged', p_tag],
    revision = v_old.revision + 1 where id = p_ticket;
  v_loses := case when v_old.status = 'open' then v_old.agent end;
  -- Two agents are locked in the order of their ids, since a deadlock would cost a second.
  if v_gains < v_loses then
    update agents set open_tickets = open_tickets + 1 where id = v_gains;
    update agents set open_tickets = open_tickets - 1 where id = v_loses;
  elsif v_gains is distinct from v_loses then
    update agents set open_tickets = open_tickets - 1 where id = v_loses;
    update agents set open_tickets = open_tickets + 1 where id = v_gains;
  end if;
  return to_json(v_old.revision + 1);
end $$ language plpgsql;`;
