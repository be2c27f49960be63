/** The rows with which every store starts. They depend only on the number of customers. */
import { upTo } from "../workloads/workload.ts";
import { type Rows, STATUSES } from "./schema.ts";

export const AGENTS = 32;
export const TICKETS_EACH = 4;
const COMMENTS_EACH = 3;

export type Population = { readonly [N in keyof Rows]: readonly Rows[N][] };

export const agentId = (n: number | string): string => `agent-${n}`;
export const customerId = (n: number | string): string => `customer-${n}`;
export const emailOf = (n: number | string): string => `person.${n}@example.com`;
export const ticketId = (customer: string, nth: number | string): string => `${customer}/${nth}`;
export const mailIdOf = (ticket: string): string => `<${ticket}@example.com>`;

export function prose(start: string, length: number): string {
  return start.padEnd(length, " It worked until the last update. Please have a look.");
}

export function populationOf(customerCount: number): Population {
  const created = new Date("2026-01-05T09:00:00Z");
  const among = (n: number, ...values: string[]) => values[n % values.length]!;
  const customers = upTo(customerCount).map((n) => ({
    id: customerId(n),
    email: emailOf(n),
    name: `Person ${n}`,
    company: `Company ${n % 700}`,
    phone: n % 3 === 0 ? null : `+1 555 ${1_000_000 + n}`,
    street: `${n % 200} Station Road`,
    city: `City ${n % 90}`,
    country: among(n, "BR", "DE", "FR", "IN", "JP", "KE", "US"),
    plan: among(n, "free", "team", "business"),
    products: [`product ${n % 11}`, `product ${11 + (n % 5)}`],
    notes: prose(`About person ${n}.`, 200),
    tickets: TICKETS_EACH,
  }));
  const tickets = upTo(customerCount * TICKETS_EACH).map((n) => {
    const customer = customerId(Math.ceil(n / TICKETS_EACH));
    const id = ticketId(customer, ((n - 1) % TICKETS_EACH) + 1);
    return {
      id,
      customer,
      agent: agentId((n % AGENTS) + 1),
      subject: prose(`Problem ${n}.`, 50),
      description: prose(`Report ${n}.`, 400),
      status: among(n, ...STATUSES),
      priority: ((n % 7) % 4) + 1,
      channel: among(n, "mail", "chat", "phone", "web", "forum"),
      product: `product ${n % 11}`,
      tags: [`area ${n % 13}`, `release ${n % 6}`],
      mail_id: mailIdOf(id),
      comments: COMMENTS_EACH,
      revision: 0,
      created,
    };
  });
  const agents = upTo(AGENTS).map((n) => ({
    id: agentId(n),
    name: `Agent ${n}`,
    team: among(n, "billing", "accounts", "devices"),
    languages: ["en", among(n, "de", "fr", "ja", "pt")],
    signature: `Kind regards from agent ${n}`,
    open_tickets: tickets.filter(({ agent, status }) => agent === agentId(n) && status === "open").length,
  }));
  const comments = tickets.flatMap(({ id, agent }) =>
    upTo(COMMENTS_EACH).map((number) => ({
      ticket: id,
      number,
      author: agent,
      body: prose(id, 160),
      created,
    })),
  );
  return { agents, customers, tickets, comments };
}
