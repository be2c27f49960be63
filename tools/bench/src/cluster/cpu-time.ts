/**
 * Measures the CPU time that the members of a cluster and the clients' process use during each case. The
 * usage of idle members is measured once and subtracted. The system's counters have a resolution of 10 ms.
 */
import { readFile } from "node:fs/promises";
import type { ServerProcess } from "../../../../apps/node/src/launcher/server-process.ts";
import type { Detail } from "../report/row.ts";
import type { RanOperations } from "./client-messages.ts";

/** How long the idle members are observed. */
const IDLE_MS = 10_000;
/** Before that they finish their remaining work, such as compiling and compacting. */
const SETTLING_MS = 3000;

interface Used {
  operations: number;
  seconds: number;
  memberSeconds: number;
  clientSeconds: number;
}

export class CpuTime {
  readonly #members: readonly ServerProcess[];
  /** The CPU time of all idle members per second. */
  readonly idlePerSecond: number;
  readonly #cases = new Map<string, Used>();

  private constructor(members: readonly ServerProcess[], idlePerSecond: number) {
    this.#members = members;
    this.idlePerSecond = idlePerSecond;
  }

  /** Measures the idle members. Nothing else may use them during this time. */
  static async of(members: readonly ServerProcess[]): Promise<CpuTime> {
    await new Promise((resolve) => setTimeout(resolve, SETTLING_MS));
    const [started, before] = [performance.now(), await secondsOf(members)];
    await new Promise((resolve) => setTimeout(resolve, IDLE_MS));
    const used = (await secondsOf(members)) - before;
    return new CpuTime(members, (used * 1000) / (performance.now() - started));
  }

  /** Adds the CPU time of `run` to that of the case `name`. */
  async during(name: string, run: () => Promise<RanOperations>): Promise<RanOperations> {
    const [started, before] = [performance.now(), await secondsOf(this.#members)];
    const ran = await run();
    const seconds = (performance.now() - started) / 1000;
    const used = this.#cases.get(name) ?? { operations: 0, seconds: 0, memberSeconds: 0, clientSeconds: 0 };
    used.operations += ran.latencies.length;
    used.seconds += seconds;
    used.memberSeconds += (await secondsOf(this.#members)) - before;
    used.clientSeconds += ran.cpuSeconds;
    this.#cases.set(name, used);
    return ran;
  }

  /** @returns a row for `name`; undefined if nothing ran under that name */
  row(name: string, subject: string): Detail | undefined {
    const used = this.#cases.get(name);
    if (used === undefined) return undefined;
    const { operations, seconds, memberSeconds, clientSeconds } = used;
    const each = (cpuSeconds: number) => (Math.max(0, cpuSeconds) * 1e6) / operations;
    const nodes = each(memberSeconds - this.idlePerSecond * seconds);
    const clients = each(clientSeconds);
    return {
      case: name,
      subject,
      "nodes µs an operation": Math.round(nodes),
      "clients µs an operation": Math.round(clients),
      "together µs": Math.round(nodes + clients),
      "cores used by nodes": rounded(memberSeconds / seconds),
      "by clients": rounded(clientSeconds / seconds),
    };
  }
}

async function secondsOf(members: readonly ServerProcess[]): Promise<number> {
  const each = await Promise.all(members.map((member) => cpuSecondsOf(member.pid)));
  return each.reduce((sum, seconds) => sum + seconds, 0);
}

function rounded(value: number): number {
  return Number(value.toFixed(2));
}

/** The counters in /proc count in these ticks. Linux has a fixed rate for programs. */
const TICKS_PER_SECOND = 100;

/** The CPU time that a process has used, in seconds; 0 if the system does not report it. */
export async function cpuSecondsOf(pid: number | undefined): Promise<number> {
  const text = await readFile(`/proc/${pid}/stat`, "utf8").catch(() => "");
  // The program's name, in brackets, may contain spaces. User and system time are the 12th and 13th field
  // after it.
  const fields = text.slice(text.lastIndexOf(")") + 2).split(" ");
  return (Number(fields[11] ?? 0) + Number(fields[12] ?? 0)) / TICKS_PER_SECOND;
}
