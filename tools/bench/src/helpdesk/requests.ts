/** The six transactions of the help desk: their inputs, their mix, and how a caller draws them. */
import { Prng } from "@khonsu/testkit/simulator";
import { AGENTS, agentId, customerId, emailOf, prose, TICKETS_EACH, ticketId } from "./population.ts";
import { STATUSES } from "./schema.ts";

export interface Inputs {
  /** The whole ticket, its customer, its agent's name and its latest comments. */
  viewTicket: { ticket: string };
  /** An agent's most urgent open tickets, and their number. */
  inbox: { agent: string };
  /** The whole customer, and a page of the customer's tickets. */
  findCustomer: { email: string };
  reply: { ticket: string; author: string; body: string };
  openTicket: { customer: string; agent: string; priority: number; subject: string; description: string };
  /** Gives a ticket another agent, status and tags. */
  triage: { ticket: string; agent: string; status: string; tag: string };
}

export type Kind = keyof Inputs;
export type DeskRequest<K extends Kind = Kind> = {
  [N in K]: { readonly kind: N; readonly input: Inputs[N] };
}[K];

/** The share of each transaction, in percent. */
export const MIX = {
  viewTicket: 40,
  inbox: 20,
  findCustomer: 25,
  reply: 8,
  openTicket: 3,
  triage: 4,
} as const;
export const KINDS = Object.keys(MIX) as Kind[];
export const QUERIES: ReadonlySet<Kind> = new Set(["viewTicket", "inbox", "findCustomer"]);

/** This share of the requests concerns the first few customers, so writers meet on their tickets. */
export const BUSY = { percent: 20, customers: 8 } as const;

/** The lengths of the pages, and the columns that the queries select. */
export const LIMITS = { comments: 10, inbox: 20, tickets: 10 } as const;
export const LISTED = ["id", "subject", "status", "priority", "tags", "comments"] as const;
export const CONTACT = ["name", "email", "company", "plan"] as const;
export const COMMENT = ["number", "author", "body", "created"] as const;

export const TEXTS = {
  body: prose("Thank you.", 160),
  subject: prose("Help.", 50),
  description: prose("Hello.", 400),
} as const;

const WEIGHTED_KINDS = KINDS.map((kind) => [MIX[kind], kind] as const);

/** @returns a function that draws the next request of one caller */
export function requestsOf(customers: number, seed: number, caller: number): () => DeskRequest {
  const random = new Prng(`helpdesk/${seed}`).split(caller);
  const person = () => random.integer(1, random.chance(BUSY.percent / 100) ? BUSY.customers : customers);
  const ticket = () => ticketId(customerId(person()), random.integer(1, TICKETS_EACH));
  const agent = () => agentId(random.integer(1, AGENTS));
  const { body, subject, description } = TEXTS;
  const inputs: { [K in Kind]: () => Inputs[K] } = {
    viewTicket: () => ({ ticket: ticket() }),
    inbox: () => ({ agent: agent() }),
    findCustomer: () => ({ email: emailOf(person()) }),
    reply: () => ({ ticket: ticket(), author: agent(), body }),
    openTicket: () => {
      const priority = random.integer(1, 4);
      return { customer: customerId(person()), agent: agent(), priority, subject, description };
    },
    triage: () => {
      const tag = `area ${random.integer(0, 12)}`;
      return { ticket: ticket(), agent: agent(), status: random.pick(STATUSES), tag };
    },
  };
  return () => {
    const kind = random.weighted(WEIGHTED_KINDS);
    return { kind, input: inputs[kind]() } as DeskRequest;
  };
}

type Assignment = Pick<Inputs["triage"], "agent" | "status">;

/** The agents whose number of open tickets a triage changes, each with the difference. */
export function changesOfOpenTickets(old: Assignment, next: Assignment): [agent: string, change: number][] {
  const changes: [string, number][] = [];
  if (old.status === "open") changes.push([old.agent, -1]);
  if (next.status === "open") changes.push([next.agent, 1]);
  return changes.length === 2 && old.agent === next.agent ? [] : changes;
}
