/**
 * `pnpm bench <suite>` runs one suite or all, prints the figures, and updates their files in
 * `docs/benchmarks`.
 */
import { writeFile } from "node:fs/promises";
import { fileURLToPath } from "node:url";
import { Argument, Command, InvalidArgumentError, Option } from "commander";
import { isAffordable, planOf } from "./plan.ts";
import { BarProgress } from "./progress.ts";
import { watchLoad } from "./report/machine-load.ts";
import { type Provenance, provenance } from "./report/provenance.ts";
import { keep, sameColumns } from "./report/results.ts";
import { jsonRow, type Row, type SuiteResult } from "./report/row.ts";
import { CLUSTER_GROUPS } from "./suites/cluster.ts";
import { HELP_DESK_GROUPS } from "./suites/helpdesk.ts";
import { suites } from "./suites/index.ts";
import { LOAD_GROUPS } from "./suites/load.ts";
import { ORDER_GROUPS } from "./suites/orders.ts";
import { PARTITION_GROUPS } from "./suites/partitions.ts";
import { MIN_ROWS, ROW_GROUPS } from "./suites/rows.ts";
import { SHAPE_GROUPS } from "./suites/shapes.ts";
import type { OrdersOptions, Suite } from "./suites/suite.ts";

/** The suites that take `--only` and `--rows`. */
const GROUPS: Readonly<Record<string, readonly string[]>> = {
  rows: ROW_GROUPS,
  load: LOAD_GROUPS,
  cluster: CLUSTER_GROUPS,
  orders: ORDER_GROUPS,
  partitions: PARTITION_GROUPS,
  shapes: SHAPE_GROUPS,
  helpdesk: HELP_DESK_GROUPS,
};

interface BenchOptions extends OrdersOptions {
  readonly json?: string;
  readonly quick?: boolean;
  readonly docs?: string;
  readonly kills?: number;
  readonly minutes?: number;
  readonly only?: string;
  readonly rows?: number;
}

const DOCS = fileURLToPath(new URL("../../../docs/benchmarks", import.meta.url));

function count(text: string): number {
  const value = Number(text);
  if (!Number.isSafeInteger(value) || value < 1) throw new InvalidArgumentError("a positive integer");
  return value;
}

function tableSize(text: string): number {
  if (count(text) < MIN_ROWS) throw new InvalidArgumentError(`at least ${MIN_ROWS}`);
  return count(text);
}

const program = new Command("bench")
  .description("Measures Khonsu beside its peers, interleaved in one run.")
  .addArgument(
    new Argument("[suite]", "the suite to run (default: all)").choices(["all", ...Object.keys(suites)]),
  )
  .addOption(new Option("--json <file>", "also write the rows to FILE as JSON; - for standard output"))
  .addOption(
    new Option(
      "--docs <directory>",
      "directory for the results (default: docs/benchmarks, or none with --quick, --only, --rows or --warehouses)",
    ),
  )
  .addOption(new Option("--quick", "run fewer rounds and operations; the figures are only indicative"))
  .addOption(
    new Option(
      "--kills <count>",
      "number of leader kills in failover (default: 100, or 5 with --quick)",
    ).argParser(count),
  )
  .addOption(
    new Option("--only <group>", `${Object.keys(GROUPS).join(", ")}: run one group of workloads`).choices([
      ...new Set(Object.values(GROUPS).flat()),
    ]),
  )
  .addOption(
    new Option(
      "--rows <count>",
      "rows, load, cluster, shapes: the size of the tables; orders: the items; helpdesk: the customers",
    ).argParser(tableSize),
  )
  .addOption(
    new Option("--warehouses <count>", "orders: the number of warehouses (default: 2)").argParser(count),
  )
  .addOption(
    new Option(
      "--sweep",
      "orders: plot throughput against latency for 1 to 128 callers of one node",
    ).conflicts(["only", "soak"]),
  )
  .addOption(
    new Option("--soak <minutes>", "orders: run one node for this long, and print its speed, rows and memory")
      .argParser(count)
      .conflicts("only"),
  )
  .addOption(
    new Option(
      "--minutes <count>",
      "skip suites that are estimated to finish later than this after the start (default: no limit)",
    ).argParser(count),
  )
  .action(run);

async function run(name: string | undefined, options: BenchOptions): Promise<void> {
  const { json, kills, only, minutes = Number.POSITIVE_INFINITY } = options;
  const chosen = Object.entries(suites).filter(
    ([suite]) => name === undefined || name === "all" || suite === name,
  );
  const { lines, minutesOf } = planOf(chosen, options);
  for (const line of lines) console.error(line);
  const until = performance.now() + minutes * 60_000;
  const all: Row[] = [];
  for (const [suite, each] of chosen) {
    if (only !== undefined && GROUPS[suite]?.includes(only) === false) {
      console.error(`skipped ${suite}: it has no group ${only}`);
      continue;
    }
    if (!isAffordable(minutesOf(suite), until - performance.now())) {
      console.error(`skipped ${suite}: it would not finish within ${minutes} minutes`);
      continue;
    }
    all.push(...(await runSuite(suite, each, options)));
  }
  const text = `${JSON.stringify(all, null, 2)}\n`;
  if (json === "-") process.stdout.write(text);
  else if (json !== undefined) await writeFile(json, text);
  if (kills !== undefined && !chosen.some(([suite]) => suite === "failover"))
    console.error("--kills applies only to failover");
  if (ordersWordsOf(options).length > 0 && !chosen.some(([suite]) => suite === "orders"))
    console.error("--warehouses, --sweep and --soak apply only to orders");
}

/** Runs a suite. If it fails, the others still run, and the exit code reports the failure. */
async function runSuite(suite: string, { measure }: Suite, options: BenchOptions): Promise<Row[]> {
  const { json, quick = false, docs, kills, only, rows, warehouses, sweep, soak } = options;
  using progress = new BarProgress();
  const loadSince = await watchLoad();
  try {
    const result = await measure({ quick, progress, kills, only, rows, warehouses, sweep, soak });
    const from = await provenance(commandOf(suite, options), await loadSince());
    if (json !== "-") print(suite, result, from);
    const isPartial =
      (suite in GROUPS && (only !== undefined || rows !== undefined)) ||
      (suite === "orders" && warehouses !== undefined);
    const directory = docs ?? (quick || isPartial ? undefined : DOCS);
    if (directory !== undefined) await keep(directory, suite, result, from);
    return result.rows.map(jsonRow);
  } catch (error) {
    progress.note(`${suite} failed: ${error instanceof Error ? error.stack : String(error)}`);
    process.exitCode = 1;
    return [];
  }
}

/** The command that measures only this suite, with the options that apply to it. */
function commandOf(suite: string, options: BenchOptions): string {
  const { quick, kills, only, rows } = options;
  const words = ["npx -y pnpm@12 bench", suite];
  if (quick) words.push("--quick");
  if (kills !== undefined && suite === "failover") words.push("--kills", String(kills));
  if (only !== undefined && suite in GROUPS) words.push("--only", only);
  if (rows !== undefined && suite in GROUPS) words.push("--rows", String(rows));
  if (suite === "orders") words.push(...ordersWordsOf(options));
  return words.join(" ");
}

function ordersWordsOf({ warehouses, sweep, soak }: OrdersOptions): string[] {
  const words: string[] = [];
  if (warehouses !== undefined) words.push("--warehouses", String(warehouses));
  if (sweep) words.push("--sweep");
  if (soak !== undefined) words.push("--soak", String(soak));
  return words;
}

function print(suite: string, { rows, details }: SuiteResult, { machine, versions }: Provenance): void {
  console.log(`\n${suite} (${machine}; ${versions.join(", ")})`);
  if (rows.length > 0) console.table(rows.map(({ suite: _, ...row }) => row));
  for (const group of sameColumns(details)) console.table(group);
}

// An explicit exit runs the handlers that stop the members of started clusters.
for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => process.exit(1));
await program.parseAsync();
