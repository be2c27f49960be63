/** The help desk on PostgreSQL. The callers are clients of pgbench, so they take little of the CPU. */
import {
  driveScripts,
  openTunedPostgres,
  type Script,
  scriptText,
} from "../../peers/postgres-application.ts";
import type { PostgresServer } from "../../peers/postgres-server.ts";
import { AUDITED } from "../audit.ts";
import { countsOf, type Desk } from "../desk.ts";
import { AGENTS, agentId, customerId, emailOf, populationOf, TICKETS_EACH, ticketId } from "../population.ts";
import { BUSY, KINDS, type Kind, MIX, TEXTS } from "../requests.ts";
import { STATUSES, TABLE_NAMES } from "../schema.ts";
import { FUNCTIONS_SQL } from "./postgres-functions.ts";
import { sqlSchema } from "./schema.ts";

/** Free space in a page lets an update leave the indexes alone. */
const DIALECT = { list: "text[]", created: "timestamptz default now()", options: "with (fillfactor = 85)" };

/** @throws Unavailable */
export async function postgresDesk(): Promise<Desk> {
  const server = await openTunedPostgres();
  const jsonOf = async (sql: string) => (await server.psql(sql)).map(([json]) => JSON.parse(json!));
  return {
    name: server.name,
    load: (customers) => load(server, customers),
    async drive(run) {
      const { countOf, ...ran } = await driveScripts(server, scriptsOf(run.customers), run, run.isolation);
      return { ...ran, acknowledged: countsOf(countOf) };
    },
    execute: (requests) =>
      jsonOf(
        requests
          .map(({ kind, input }) => `select "${kind}"('${Object.values(input).join("', '")}');`)
          .join("\n"),
      ),
    async contents() {
      const tables = TABLE_NAMES.map(async (table) => [
        table,
        await jsonOf(`select to_json(audited) from (select ${AUDITED[table]} from ${table}) audited`),
      ]);
      return Object.fromEntries(await Promise.all(tables));
    },
    [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
  };
}

async function load(server: PostgresServer, customers: number): Promise<void> {
  await server.psql(sqlSchema(DIALECT) + FUNCTIONS_SQL);
  for (const [table, rows] of Object.entries(populationOf(customers))) {
    const lines = rows.map((row) => Object.values(row).map(fieldOf).join("\t"));
    await server.psql([`copy ${table} (${Object.keys(rows[0]!)}) from stdin;`, ...lines, "\\.\n"].join("\n"));
  }
  await server.psql("vacuum analyze");
}

/** No text of the population needs an escape. */
function fieldOf(value: unknown): string {
  if (Array.isArray(value)) return `{${value}}`;
  return value instanceof Date ? value.toISOString() : String(value ?? "\\N");
}

/** The distributions are those of `requestsOf`. pgbench draws only numbers, so the server spells the keys. */
function scriptsOf(customers: number): Script<Kind>[] {
  const variables = {
    person: `random(1, case when random(1, 100) <= ${BUSY.percent} then ${BUSY.customers} else ${customers} end)`,
    nth: `random(1, ${TICKETS_EACH})`,
    agent: `random(1, ${AGENTS})`,
    priority: "random(1, 4)",
    status: `random(1, ${STATUSES.length})`,
    area: "random(0, 12)",
  };
  const digitsOf = (variable: keyof typeof variables) => `' || :${variable} || '`;
  const [customer, agent] = [customerId(digitsOf("person")), `'${agentId(digitsOf("agent"))}'`];
  const ticket = `'${ticketId(customer, digitsOf("nth"))}'`;
  const args: Record<Kind, string> = {
    viewTicket: ticket,
    inbox: agent,
    findCustomer: `'${emailOf(digitsOf("person"))}'`,
    reply: `${ticket}, ${agent}, '${TEXTS.body}'`,
    openTicket: `'${customer}', ${agent}, :priority, '${TEXTS.subject}', '${TEXTS.description}'`,
    triage: `${ticket}, ${agent}, ('{${STATUSES}}'::text[])[ :status ], 'area ' || :area`,
  };
  return KINDS.map((kind) => ({
    kind,
    weight: MIX[kind],
    text: scriptText(variables, `select "${kind}"(${args[kind]})`),
  }));
}
