/** `khonsu demo`: its options, and the output of its report. */
import { availableParallelism } from "node:os";
import { extname } from "node:path";
import { Command, InvalidArgumentError, Option } from "commander";
import { FLIGHTS_MAX } from "../demo/options.ts";
import { CommandError } from "../failure.ts";
import { wholeNumber } from "../flags/whole-number.ts";

/** A commit waits for the network and the disks, so only many transactions in flight saturate a cluster. */
const CLUSTER_WORKERS = 64;
const EMBEDDED_WORKERS = 16;
const THREADS_DEFAULT_MAX = 4;
const THREADS_MAX = 64;

interface DemoFlags {
  readonly embedded?: true;
  readonly threads?: true;
  readonly dir?: string;
  readonly workers?: number;
  readonly seconds: number;
  readonly rows: number;
  readonly seed: number;
  readonly storage?: string;
  readonly json?: true;
}

export function demoCommand(): Command {
  return new Command("demo")
    .description(
      "Starts three nodes on this machine, loads 200,000 real flights, and runs serializable transactions through all nodes. It kills and restarts the leader, and checks on every node that nothing was lost. The exit status is 0 only if every check passes.",
    )
    .option("--embedded", "one embedded store instead of a cluster")
    .addOption(
      new Option("--threads", "one store in memory that worker threads share").conflicts([
        "embedded",
        "dir",
        "storage",
      ]),
    )
    .option(
      "--dir <path>",
      "with --embedded: keep the store in this directory (default: a temporary one, removed at the end)",
    )
    .option(
      "--workers <count>",
      `concurrent workers (default: ${CLUSTER_WORKERS}, with --embedded ${EMBEDDED_WORKERS}, with --threads 2 to ${THREADS_DEFAULT_MAX})`,
      wholeNumber(1, 1024),
    )
    .option("--seconds <seconds>", "duration of the workload in seconds", seconds, 5)
    .option("--rows <count>", "number of flights to load", wholeNumber(1000, FLIGHTS_MAX), FLIGHTS_MAX)
    .option("--seed <number>", "seed of the random numbers", wholeNumber(0, 2 ** 32 - 1), 1)
    .option(
      "--storage <module>",
      "with --embedded: a module whose open(location) returns the Storage to use (default: LevelDB)",
    )
    .option("--json", "print the report as one JSON document on standard output, and nothing else there")
    .action(demo);
}

async function demo(flags: DemoFlags): Promise<void> {
  const kind = flags.embedded ? "embedded" : flags.threads ? "threads" : "cluster";
  const workers = workersOf(flags);
  for (const name of ["dir", "storage"] as const) {
    if (kind !== "embedded" && flags[name] !== undefined) {
      throw new CommandError(`Cannot use --${name} without --embedded`, { code: "KHONSU_INVALID_OPTION" });
    }
  }
  // Printing the help or reporting an invalid argument does not need these modules.
  const [{ runDemo }, { printReport }, { createProgress }] = await Promise.all([
    flags.storage === undefined ? import("../demo/run.ts") : importUnbundled(),
    import("../demo/print-report.ts"),
    import("../progress.ts"),
  ]);
  // The clients of the cluster compete with its nodes for the CPU.
  if (kind === "cluster") (await import("../node/v8-flags.ts")).setV8Flags();
  const progress = createProgress(flags.json === true);
  const report = await runDemo(kind, { ...flags, workers, directory: flags.dir, progress });
  process.stdout.write(flags.json ? `${JSON.stringify(report, undefined, 2)}\n` : printReport(report));
  if (!report.ok) process.exitCode = 1;
}

function workersOf({ embedded, threads, workers }: DemoFlags): number {
  if (!threads) return workers ?? (embedded ? EMBEDDED_WORKERS : CLUSTER_WORKERS);
  if (workers === undefined) return Math.max(2, Math.min(THREADS_DEFAULT_MAX, availableParallelism()));
  if (workers >= 2 && workers <= THREADS_MAX) return workers;
  throw new CommandError(`With --threads, --workers must be from 2 to ${THREADS_MAX}`, {
    code: "KHONSU_INVALID_OPTION",
  });
}

/**
 * The bundled command has copies of Arrow and of Khonsu's packages. A storage module of the user imports the
 * installed ones, and Arrow fails with objects of another copy. So the demo runs on the installed ones too.
 */
function importUnbundled(): Promise<typeof import("../demo/run.ts")> {
  return import(new URL(`../demo/run${extname(import.meta.url)}`, import.meta.url).href);
}

function seconds(text: string): number {
  const value = /^\d+(\.\d+)?$/.test(text) ? Number(text) : Number.NaN;
  if (!(value > 0 && value <= 3600))
    throw new InvalidArgumentError("Expected a number of seconds up to 3600.");
  return value;
}
