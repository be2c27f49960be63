/** The same transfer as a PL/pgSQL function, which pgbench calls. */
import { PostgresServer } from "../peers/postgres-server.ts";
import type { TimedRun } from "../timed.ts";
import { ACCOUNTS, OPENING_BALANCE } from "./accounts.ts";

/** The rows are locked in the order of their ids, so no transfer deadlocks or is repeated. */
const SCHEMA = `
create table accounts (id integer primary key, balance integer not null check (balance >= 0));
insert into accounts select id, ${OPENING_BALANCE} from generate_series(0, ${ACCOUNTS - 1}) id;
create function transfer(source integer, target integer, amount integer) returns integer as $$
declare
  remaining integer;
begin
  if target < source then update accounts set balance = balance + amount where id = target; end if;
  update accounts set balance = balance - amount where id = source returning balance into strict remaining;
  if target > source then update accounts set balance = balance + amount where id = target; end if;
  return remaining;
end $$ language plpgsql;
analyze accounts;`;

function scriptOf(skew: number): string {
  const draw = skew === 0 ? `random(0, ${ACCOUNTS - 1})` : `random_zipfian(0, ${ACCOUNTS - 1}, ${skew})`;
  const target = `case when :other = :source then (:source + 1) % ${ACCOUNTS} else :other end`;
  const variables = [`source ${draw}`, `other ${draw}`, `target ${target}`];
  return `${variables.map((each) => `\\set ${each}\n`).join("")}select transfer(:source, :target, 1);\n`;
}

export class PostgresBank implements AsyncDisposable {
  readonly name: string;
  readonly #server: PostgresServer;

  private constructor(server: PostgresServer) {
    this.name = server.name;
    this.#server = server;
  }

  /** @throws Unavailable */
  static async open(): Promise<PostgresBank> {
    const server = await PostgresServer.open();
    try {
      await server.psql(SCHEMA);
    } catch (error) {
      await server[Symbol.asyncDispose]();
      throw error;
    }
    return new PostgresBank(server);
  }

  /** @param seconds a whole number */
  async transfer(seconds: number, clients: number, skew: number): Promise<TimedRun> {
    const scripts = [{ text: scriptOf(skew), weight: 1 }];
    const options = ["--sampling-rate=0.1"];
    const { logged, ...ran } = await this.#server.pgbench({ scripts, seconds, clients, options });
    return { ...ran, latencies: logged.map(({ microseconds }) => microseconds) };
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#server[Symbol.asyncDispose]();
  }
}
