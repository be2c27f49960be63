/**
 * The CPU time of the subjects of the suite `sql`. Khonsu's includes its engine, which is a child process.
 */
import { readFile } from "node:fs/promises";
import { cpuSecondsOf } from "../cluster/cpu-time.ts";
import { type BenchCase, median, type Subject } from "../compare.ts";
import type { Detail } from "../report/row.ts";

export const CPU_MS = "CPU ms";

export class CpuTimes {
  /** The milliseconds of an operation in each round, by case and subject. */
  readonly #rounds = new Map<string, Map<string, number[]>>();

  /** The case with subjects that note their CPU time. A round is one slice, since the counters are coarse. */
  measured(each: BenchCase): BenchCase {
    const rounds = new Map<string, number[]>();
    this.#rounds.set(each.name, rounds);
    const subjects = each.subjects.map(
      (subject): Subject => ({
        name: subject.name,
        prepare: async () => {
          const prepared = await subject.prepare();
          const times: number[] = [];
          rounds.set(subject.name, times);
          const hasEngine = !subject.name.startsWith("duckdb");
          return {
            ...prepared,
            warm: async () => prepared.run(each.operations, []),
            run: async (count, latencies) => {
              const engineBefore = hasEngine ? await childrenMs() : 0;
              const before = process.cpuUsage();
              await prepared.run(count, latencies);
              const { user, system } = process.cpuUsage(before);
              const engine = hasEngine ? (await childrenMs()) - engineBefore : 0;
              times.push(((user + system) / 1000 + engine) / count);
            },
          };
        },
      }),
    );
    return { ...each, subjects, slice: each.operations };
  }

  details(): Detail[] {
    return [...this.#rounds].flatMap(([name, subjects]) => {
      const [first] = subjects.values();
      return [...subjects].map(([subject, times]) => ({
        case: name,
        subject,
        [CPU_MS]: Number(median(times).toPrecision(3)),
        "Khonsu's CPU time ×": Number(
          median(times.map((time, round) => first![round]! / time)).toPrecision(3),
        ),
      }));
    });
  }
}

/** @throws Error on a system without /proc, where Khonsu's figures would lack the engine */
async function childrenMs(): Promise<number> {
  const children = await readFile(`/proc/self/task/${process.pid}/children`, "utf8");
  const seconds = await Promise.all(children.split(" ").filter(Boolean).map(Number).map(cpuSecondsOf));
  return seconds.reduce((sum, each) => sum + each, 0) * 1000;
}
