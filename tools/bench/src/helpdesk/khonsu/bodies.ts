/** The six transactions, for an embedded store and for a node. Writes are left for the commit to await. */
import type { Tables } from "@khonsu/app";
import { after } from "../../after.ts";
import { mailIdOf, ticketId } from "../population.ts";
import {
  COMMENT,
  CONTACT,
  changesOfOpenTickets,
  type Inputs,
  type Kind,
  LIMITS,
  LISTED,
} from "../requests.ts";
import type { TABLES } from "../schema.ts";

export type DeskTables = Tables<typeof TABLES>;

export const BODIES: { readonly [K in Kind]: (tables: DeskTables, input: Inputs[K]) => unknown } = {
  viewTicket({ agents, customers, tickets, comments }, { ticket: id }) {
    const latest = comments.page({ prefix: [id], reverse: true, limit: LIMITS.comments, columns: COMMENT });
    return after([tickets.get(id), latest], ([ticket, { rows }]) =>
      after(
        [
          customers.get(ticket!.customer, { columns: CONTACT }),
          agents.get(ticket!.agent, { columns: ["name"] }),
        ],
        ([customer, agent]) => ({ ticket, customer, agent: agent!.name, comments: rows }),
      ),
    );
  },

  inbox({ agents, tickets }, { agent }) {
    const urgent = tickets
      .by("by_agent")
      .page({ prefix: [agent, "open"], limit: LIMITS.inbox, columns: LISTED });
    return after([agents.get(agent, { columns: ["open_tickets"] }), urgent], ([found, { rows }]) => ({
      open: found!.open_tickets,
      tickets: rows,
    }));
  },

  findCustomer: ({ customers, tickets }, { email }) =>
    after([customers.by("by_email").get(email)], ([customer]) =>
      after(
        [tickets.by("by_customer").page({ prefix: [customer!.id], limit: LIMITS.tickets, columns: LISTED })],
        ([{ rows }]) => ({ customer, tickets: rows }),
      ),
    ),

  reply: ({ tickets, comments }, { ticket, author, body }) =>
    after([tickets.get(ticket, { columns: ["comments"] })], ([found]) => {
      const number = found!.comments + 1;
      tickets.update(ticket, { comments: number });
      comments.insert({ ticket, number, author, body });
      return number;
    }),

  openTicket: ({ agents, customers, tickets }, input) =>
    after(
      [
        customers.get(input.customer, { columns: ["tickets"] }),
        agents.get(input.agent, { columns: ["open_tickets"] }),
      ],
      ([customer, agent]) => {
        const id = ticketId(input.customer, customer!.tickets + 1);
        customers.update(input.customer, { tickets: customer!.tickets + 1 });
        tickets.insert({
          ...input,
          id,
          channel: "web",
          product: "unknown",
          tags: ["new"],
          mail_id: mailIdOf(id),
        });
        agents.update(input.agent, { open_tickets: agent!.open_tickets + 1 });
        return id;
      },
    ),

  triage: ({ agents, tickets }, { ticket, agent, status, tag }) =>
    after([tickets.get(ticket, { columns: ["agent", "status", "revision"] })], ([old]) => {
      const revision = old!.revision + 1;
      tickets.update(ticket, { agent, status, tags: ["triaged", tag], revision });
      const changes = changesOfOpenTickets(old!, { agent, status });
      return after(
        changes.map(([id]) => agents.get(id, { columns: ["open_tickets"] })),
        (found) => {
          for (const [i, [id, change]] of changes.entries())
            agents.update(id, { open_tickets: found[i]!.open_tickets + change });
          return revision;
        },
      );
    }),
};
