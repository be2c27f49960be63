/**
 * A workload on three nodes on the loopback interface, which sync each write, with several numbers of
 * transactions in flight from one process. If etcd can run the workload's transactions, three members of etcd
 * run them in turn with Khonsu.
 */
import { etcdCluster } from "../../cluster/etcd-cluster.ts";
import { khonsuCluster } from "../../cluster/khonsu-cluster.ts";
import { startCluster, type TestCluster } from "../../cluster/test-cluster.ts";
import { type BenchCase, type CompareOptions, compare, type Subject, Unavailable } from "../../compare.ts";
import { DriverFork } from "../../driven/driver-fork.ts";
import type { WorkloadSpec } from "../../driven/messages.ts";
import type { MeasuredRow } from "../../report/row.ts";
import type { WorkloadCase } from "./workload-case.ts";

const WARM_IN_FLIGHT = 64;

/** A cluster with the process that runs the workload on it. */
interface Driven {
  readonly name: string;
  readonly cluster: TestCluster;
  readonly driver: DriverFork;
}

export async function onCluster(each: WorkloadCase, options: CompareOptions): Promise<MeasuredRow[]> {
  const { spec } = each;
  const driven: Driven[] = [];
  try {
    driven.push(await drive("khonsu, three nodes", "cluster", khonsuCluster, spec));
    const peer = hasPeer(spec) ? await peerOf(spec, options) : undefined;
    if (peer !== undefined) driven.push(peer);
    return await measure(each, driven, options);
  } finally {
    for (const { driver, cluster } of driven) {
      await driver.close();
      await cluster.close();
    }
  }
}

/** Whether etcd can run the workload. It cannot run YCSB E, whose writers scan. */
function hasPeer(spec: WorkloadSpec): boolean {
  return spec.kind === "smallbank" || spec.letter !== "E";
}

async function peerOf(spec: WorkloadSpec, { progress }: CompareOptions): Promise<Driven | undefined> {
  try {
    return await drive("etcd 3.4, three members", "etcd", etcdCluster, spec);
  } catch (error) {
    if (!(error instanceof Unavailable)) throw error;
    progress.note(`skipped etcd: ${error.message}`);
    return undefined;
  }
}

async function drive(
  name: string,
  kind: "cluster" | "etcd",
  make: (directory: string) => Promise<TestCluster>,
  spec: WorkloadSpec,
): Promise<Driven> {
  const cluster = await startCluster(make);
  try {
    const { addresses } = cluster;
    return { name, cluster, driver: await DriverFork.open({ kind, addresses }, spec) };
  } catch (error) {
    await cluster.close();
    throw error;
  }
}

async function measure(
  each: WorkloadCase,
  driven: readonly Driven[],
  options: CompareOptions,
): Promise<MeasuredRow[]> {
  const rows: MeasuredRow[] = [];
  for (const { driver } of driven) await driver.run(each.warm, WARM_IN_FLIGHT);
  for (const [depth, operations] of Object.entries(each.cluster)) {
    const inFlight = Number(depth);
    const name = `${each.name}; three nodes, ${inFlight} in flight`;
    const subjects = driven.map((one) => subject(one, inFlight));
    const one: BenchCase = { name, operations, slice: operations, subjects };
    rows.push(...(await compare([one], options)));
  }
  for (const { driver } of driven) await driver.check();
  return rows;
}

function subject({ name, driver }: Driven, inFlight: number): Subject {
  return { name, prepare: () => ({ run: (count, latencies) => driver.run(count, inFlight, latencies) }) };
}
