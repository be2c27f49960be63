/**
 * Writes and reads on a cluster of three processes on the loopback interface, beside three members of etcd. A
 * majority syncs each write before it is acknowledged. One process of clients drives both clusters in the
 * same way, with 1, 16, 64 and 256 operations in flight. All clusters run all the time, so the figures of
 * each include the heartbeats of the others.
 *
 * Three more nodes of Khonsu keep their logs in that etcd, with one shard as a new cluster has. They take
 * part in the writes of one key, beside clients that write to the same etcd directly.
 *
 * V8 compiles code that has run often, so a write costs a new cluster twice as much as one that has served
 * 20,000. Before each case, both clusters and their clients therefore do the same number of such operations,
 * which are not measured. The CPU time of nodes and clients is reported as well. It shows the bottleneck,
 * since all share one machine.
 */
import { ClientFork } from "../cluster/client-fork.ts";
import type { ClientOperation } from "../cluster/client-messages.ts";
import { CpuTime } from "../cluster/cpu-time.ts";
import { etcdCluster } from "../cluster/etcd-cluster.ts";
import { khonsuCluster } from "../cluster/khonsu-cluster.ts";
import { MEMBERS, startCluster, type TestCluster } from "../cluster/test-cluster.ts";
import { type BenchCase, compare, type Subject, Unavailable } from "../compare.ts";
import { SEALED } from "../one-row.ts";
import type { Detail, MeasuredRow, SuiteResult } from "../report/row.ts";
import { costOfReplication } from "./cost-of-replication.ts";
import type { SuiteOptions } from "./suite.ts";
import { tablePauses } from "./table-pauses.ts";

const KEYS = 10_000;
export const IN_FLIGHT = [1, 16, 64, 256] as const;
type InFlight = (typeof IN_FLIGHT)[number];
/** The operations in flight while the clusters warm up, for every case. */
const WARM_IN_FLIGHT = 64;

export const SUBJECTS = {
  khonsu: "khonsu, three nodes",
  etcd: "etcd 3.4, three members",
  khonsuOnEtcd: "khonsu, three nodes with their logs in that etcd",
} as const;

export const OPERATIONS: Readonly<Record<ClientOperation, string>> = {
  write: `write of one key, ${SEALED.length} bytes`,
  writeBoth: `write of two keys, ${SEALED.length} bytes each`,
  updateBoth: `read and write of two keys, ${SEALED.length} bytes each`,
  updateRows: "read and change of two rows of an indexed table",
  read: `read of one key, ${SEALED.length} bytes`,
};

/** The operations of a subject in a round. They take a second or two on two CPUs. */
const ROUND: Readonly<Record<ClientOperation, Readonly<Record<InFlight, number>>>> = {
  write: { 1: 600, 16: 3000, 64: 6000, 256: 8000 },
  writeBoth: { 1: 300, 16: 1200, 64: 2000, 256: 3000 },
  updateBoth: { 1: 200, 16: 800, 64: 1500, 256: 2000 },
  updateRows: { 1: 200, 16: 800, 64: 1500, 256: 2000 },
  read: { 1: 1000, 16: 6000, 64: 10_000, 256: 12_000 },
};

/** The number of rounds, and of operations on each cluster before a case. */
const FULL = { rounds: 7, warm: 20_000, replicated: 20_000 } as const;
const QUICK = { rounds: 3, warm: 5000, replicated: 10_000 } as const;

/** A cluster with the process of its clients. */
interface Driven {
  readonly subject: keyof typeof SUBJECTS;
  readonly cluster: TestCluster;
  readonly clients: ClientFork;
  readonly time: CpuTime;
}

/** The values of `--only`. */
export const CLUSTER_GROUPS: readonly string[] = [...Object.keys(OPERATIONS), "large-table"];

export async function cluster(options: SuiteOptions): Promise<SuiteResult> {
  const { quick, progress, only, rows = quick ? 200_000 : 2_000_000 } = options;
  const result: SuiteResult = only === "large-table" ? { rows: [], details: [] } : await operations(options);
  if (only !== undefined && only !== "large-table") return result;
  progress.note(`an index build and a split, with ${rows} rows`);
  return { ...result, details: [...result.details, ...(await tablePauses(rows))] };
}

async function operations({ quick, progress, only }: SuiteOptions): Promise<SuiteResult> {
  const { rounds, warm, replicated } = quick ? QUICK : FULL;
  const driven: Driven[] = [];
  try {
    driven.push(await drive("khonsu", khonsuCluster));
    try {
      const etcd = await drive("etcd", etcdCluster);
      driven.push(etcd);
      const { addresses } = etcd.cluster;
      const onEtcd = (directory: string) => khonsuCluster(directory, MEMBERS, addresses);
      driven.push(await drive("khonsuOnEtcd", onEtcd));
    } catch (error) {
      if (!(error instanceof Unavailable)) throw error;
      progress.note(`skipped etcd: ${error.message}`);
    }
    const cases = (only === undefined ? Object.keys(OPERATIONS) : [only]).flatMap((operation) =>
      IN_FLIGHT.map((inFlight) => caseOf(driven, operation as ClientOperation, inFlight, warm)),
    );
    const rows = await compare(cases, { suite: "cluster", rounds, progress });
    const cost = only !== undefined ? [] : await costOfReplication(driven[0]!.cluster, replicated);
    const notes = [
      `Before each case each cluster and its clients did ${warm.toLocaleString("en-US")} operations of its kind with ${WARM_IN_FLIGHT} in flight, after a first ${KEYS.toLocaleString("en-US")} writes: none of these counts. The members of both, their clients and this process share the cores of the machine.`,
    ];
    return { rows, notes, details: [...cpuRows(driven, rows), ...driven.map(idleRow), ...cost] };
  } finally {
    for (const { cluster: started, clients } of driven) {
      await clients.close();
      await started.close();
    }
  }
}

async function drive(
  subject: Driven["subject"],
  make: (directory: string) => Promise<TestCluster>,
): Promise<Driven> {
  const started = await startCluster(make);
  const clients = await ClientFork.open(started, KEYS);
  return { subject, cluster: started, clients, time: await CpuTime.of(started.members) };
}

function caseName(operation: ClientOperation, inFlight: InFlight): string {
  return `${OPERATIONS[operation]}, ${inFlight} in flight`;
}

function caseOf(
  driven: readonly Driven[],
  operation: ClientOperation,
  inFlight: InFlight,
  warm: number,
): BenchCase {
  const name = caseName(operation, inFlight);
  const operations = ROUND[operation][inFlight];
  const compared = driven.filter(({ subject }) => subject !== "khonsuOnEtcd" || operation === "write");
  const subjectOf = ({ clients, subject, time }: Driven): Subject => ({
    name: SUBJECTS[subject],
    prepare: () => ({
      warm: async () => void (await clients.run(operation, warm, WARM_IN_FLIGHT)),
      run: async (count, latencies) => {
        const ran = await time.during(name, () => clients.run(operation, count, inFlight));
        for (const latency of ran.latencies) latencies.push(latency);
      },
    }),
  });
  return { name, operations, slice: operations, subjects: compared.map(subjectOf) };
}

function cpuRows(driven: readonly Driven[], rows: readonly MeasuredRow[]): Detail[] {
  const names = [...new Set(rows.map((row) => row.case))];
  return names.flatMap((name) => {
    const own = driven.map(({ subject, time }) => time.row(name, SUBJECTS[subject]));
    return own.filter((row) => row !== undefined);
  });
}

function idleRow({ subject, time }: Driven): Detail {
  return {
    "while nothing happens": SUBJECTS[subject],
    "CPU ms per second, all nodes": Math.round(time.idlePerSecond * 1000),
  };
}
