/**
 * Measures the share of the CPUs that other processes used while a suite ran. It subtracts the CPU time of
 * this process and its exited children from the total busy time. Kernel work counts as other processes', even
 * if it serves this process. A load average would not help, since most of it comes from the previous suite.
 */
import { readFile } from "node:fs/promises";
import { loadavg } from "node:os";

/** Above this share the figures do not count as those of an idle machine. */
const BUSY_SHARE = 0.15;

export interface MachineLoad {
  /** The sentence for the suite's page. */
  readonly text: string;
  readonly isBusy: boolean;
}

/** CPU times in ticks of the system's clock. */
interface Times {
  readonly busy: number;
  readonly total: number;
  readonly own: number;
}

/** @returns a function to call once the measurement is over and its processes have ended */
export async function watchLoad(): Promise<() => Promise<MachineLoad>> {
  const [before, average] = [await times(), loadavg()[1]!];
  return async () => {
    const after = await times();
    return before === undefined || after === undefined ? byAverage(average) : byTimes(before, after);
  };
}

export function byTimes(before: Times, after: Times): MachineLoad {
  const others = after.busy - before.busy - (after.own - before.own);
  const share = Math.max(0, others) / Math.max(1, after.total - before.total);
  return {
    text: `other processes took ${Math.round(share * 100)} % of the CPU time meanwhile`,
    isBusy: share > BUSY_SHARE,
  };
}

/** Uses the load average of the previous five minutes, for systems that do not report CPU times. */
function byAverage(average: number): MachineLoad {
  return { text: `a load average of ${average.toFixed(1)} before`, isBusy: average > 1 };
}

/** The CPU times so far; undefined if there is no /proc. */
async function times(): Promise<Times | undefined> {
  try {
    return timesFrom(await readFile("/proc/stat", "utf8"), await readFile("/proc/self/stat", "utf8"));
  } catch {
    return undefined;
  }
}

/**
 * @param machine the content of /proc/stat
 * @param self the content of /proc/self/stat
 */
export function timesFrom(machine: string, self: string): Times {
  // The columns are user, nice, system, idle, iowait, irq, softirq and steal.
  const ticks = machine.split("\n", 1)[0]!.trim().split(/\s+/).slice(1, 9).map(Number);
  const total = sum(ticks);
  // After the name in brackets come the user and system time of the process and of its exited children.
  const fields = self.slice(self.lastIndexOf(")") + 2).split(" ");
  return { busy: total - ticks[3]! - ticks[4]!, total, own: sum(fields.slice(11, 15).map(Number)) };
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
