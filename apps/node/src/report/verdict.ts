/**
 * Describes the state of the cluster for its operator, in sentences: which nodes are missing, what still
 * works, and which further failures would stop something. The status page and `khonsu status` print these
 * sentences.
 */
import type { NodeReport, ShardReport, Verdict } from "./cluster-report.ts";
import { REFUSES_DATA, STALLED_MIGRATION } from "./shard-reports.ts";

export interface VerdictFacts {
  readonly seenBy: number;
  readonly nodes: readonly NodeReport[];
  readonly shards: readonly ShardReport[];
  /** The nodes that store the directory of members. */
  readonly directoryReplicas: readonly number[];
  /** The nodes that respond, and those that one of them reaches. */
  readonly reached: ReadonlySet<number>;
  readonly needsMajority: boolean;
}

/** The fractions of free disk space and of used heap at which the operator is warned. */
const FREE_DISK_MIN = 0.05;
const HEAP_MAX = 0.9;
/** The name of the alarm in the problem of a node whose etcd is full. */
const ETCD_ALARM = "NOSPACE";
/** The maximum number of shards that are listed by number. */
const LISTED_MAX = 12;

export function verdictOf(facts: VerdictFacts): Verdict {
  const { nodes, seenBy, shards } = facts;
  const stopped = shards.filter(({ leader }) => leader === null);
  const troubled = shards.filter(({ troubles }) => troubles.length > 0);
  const unreachable = nodes.filter(({ standing }) => standing === "silent");
  const unready = nodes.filter(({ standing }) => standing === "not ready");
  const isCutOff = facts.needsMajority && nodes.length > 1 && 2 * facts.reached.size <= nodes.length;
  const resources = nodes.flatMap(resourceProblems);
  const isHealthy = troubled.length + unreachable.length + unready.length + resources.length === 0;
  const isKnown = shards.length > 0;
  const isFull = unready.some(({ problems }) => problems.some((problem) => problem.includes(ETCD_ALARM)));
  const refusing = shards.filter(({ troubles }) => troubles.includes(REFUSES_DATA));
  const isPlain = stopped.length === 0 && (isHealthy || refusing.length > 0);
  const points = [
    ...unreachable.map((node) => unreachablePoint(node, facts)),
    ...unready.map(({ node, problems }) => `Node ${node} is not ready: ${problems.join("; ")}.`),
    ...(isCutOff && unreachable.length > 0 ? [cutOffPoint(seenBy, unreachable)] : []),
    ...(isKnown && !isFull && !isPlain ? [workingPoint(shards, stopped)] : []),
    ...(refusing.length > 0 ? [refusingPoint(refusing)] : []),
    ...(isKnown && stopped.length < shards.length ? [sparePoint(facts, unreachable.length > 0)] : []),
    ...directoryPoints(facts),
    ...migrationPoints(troubled),
    ...resources,
  ];
  if (isFull)
    return { level: "stopped", headline: "Nothing can be written: etcd has reached its quota", points };
  const level = !isKnown || stopped.length > 0 ? "stopped" : isHealthy ? "well" : "weakened";
  if (stopped.length === 0 && refusing.length > 0)
    return {
      level,
      headline: `No data can be added to ${shardList(refusing)}: too few nodes have room`,
      points,
    };
  return { level, headline: headlineOf(nodes, shards, stopped.length, unreachable, isHealthy), points };
}

function headlineOf(
  nodes: readonly NodeReport[],
  shards: readonly ShardReport[],
  stopped: number,
  unreachable: readonly NodeReport[],
  isHealthy: boolean,
): string {
  if (shards.length === 0) return "The node does not know its cluster yet";
  const missing =
    unreachable.length === 0 ? "" : `${nodeList(unreachable)} ${verb(unreachable, "is", "are")} missing`;
  if (stopped === shards.length) return joined(missing, "no shard can be read or written");
  if (stopped > 0) return joined(missing, `${stopped} of ${shards.length} shards cannot be read or written`);
  if (missing !== "") return joined(missing, "all data can be read and written");
  if (!isHealthy) return "All data can be read and written, but something needs attention";
  return nodes.length === 1 ? "The node and its shards are healthy" : `All ${nodes.length} nodes are healthy`;
}

function joined(missing: string, rest: string): string {
  const text = missing === "" ? rest : `${missing}: ${rest}`;
  return text.charAt(0).toUpperCase() + text.slice(1);
}

function unreachablePoint(
  { address, node, problems, zone }: NodeReport,
  { reached, seenBy }: VerdictFacts,
): string {
  const location = zone === null ? address : `${address}, zone ${zone}`;
  const why = problems.length === 0 ? "" : `: ${problems.join("; ")}`;
  const others = reached.has(node) ? " Other nodes still reach it." : "";
  return `Node ${node} (${location}) does not answer node ${seenBy}${why}.${others}`;
}

function cutOffPoint(seenBy: number, unreachable: readonly NodeReport[]): string {
  const them = unreachable.length === 1 ? "it is" : "they are";
  return `Node ${seenBy} reaches no majority of the nodes. If ${nodeList(unreachable)} ${verb(unreachable, "runs", "run")}, ${them} cut off from node ${seenBy} and may continue without it: check there.`;
}

function workingPoint(shards: readonly ShardReport[], stopped: readonly ShardReport[]): string {
  if (stopped.length === 0 && shards.length === 1) return "Reads and writes continue.";
  if (stopped.length === 0) return `All ${shards.length} shards continue with reads and writes.`;
  const going =
    stopped.length === shards.length ? "" : ` The other ${shards.length - stopped.length} shards continue.`;
  const electing = stopped.filter(({ spare }) => spare >= 0);
  const lost = stopped.filter(({ hasStalledLog, spare }) => spare < 0 && !hasStalledLog);
  const stalled = stopped.filter(({ hasStalledLog, spare }) => spare < 0 && hasStalledLog);
  const points = [
    ...(stalled.length === 0 ? [] : [`Too few replicas can write the log of ${shardList(stalled)}.`]),
    ...(lost.length === 0
      ? []
      : [
          `No majority of the replicas responds for ${shardList(lost)}: reads and writes there wait for a node to come back.`,
        ]),
    ...(electing.length === 0
      ? []
      : [`No leader yet for ${shardList(electing)}: an election takes about a second.`]),
  ];
  return points.join(" ") + going;
}

/**
 * How many nodes may fail at the same time before a working shard stops. If none may, the nodes whose loss
 * would stop one.
 */
function sparePoint({ nodes, shards }: VerdictFacts, isFurther: boolean): string {
  const working = shards.filter(({ leader }) => leader !== null);
  const spare = Math.min(...working.map((shard) => shard.spare));
  const further = isFurther ? " more" : "";
  if (spare > 0)
    return `Any ${spare === 1 ? "one" : spare}${further} ${spare === 1 ? "node" : "nodes"} may fail.`;
  if (working.some((shard) => shard.spare === 0 && shard.hasLinkDown))
    return "Stop no other node while a link between two nodes is down.";
  const stops = new Map<number, number>();
  for (const { replaying, spare, voting } of working)
    if (spare === 0 && replaying === undefined)
      for (const node of voting) stops.set(node, (stops.get(node) ?? 0) + 1);
  if (stops.size === 0) {
    const replaying = nodes.filter(({ node }) => working.some((shard) => shard.replaying?.includes(node)));
    return `Stop no other node while ${nodeList(replaying)} ${verb(replaying, "replays its log", "replay their logs")}.`;
  }
  const stopping = [...stops.keys()].sort((a, b) => a - b);
  const most = Math.max(...stops.values());
  const many = most === 1 ? "one shard stops" : `${stops.size > 1 ? "up to " : ""}${most} shards stop`;
  return `No${isFurther ? " further" : ""} node may fail: without node ${listOf(stopping, "or")} ${many}.`;
}

function refusingPoint(refusing: readonly ShardReport[]): string {
  return `Reads and deletions continue in ${shardList(refusing)}. New data is accepted again once a majority of the replicas has room.`;
}

function directoryPoints({ directoryReplicas, needsMajority, reached }: VerdictFacts): string[] {
  const there = directoryReplicas.filter((node) => reached.has(node)).length;
  if (!needsMajority || directoryReplicas.length === 0 || 2 * there > directoryReplicas.length) return [];
  return ["No majority of the directory responds: members cannot be changed."];
}

function migrationPoints(shards: readonly ShardReport[]): string[] {
  const stalled = shards.filter(({ troubles }) =>
    troubles.some((each) => each.startsWith(STALLED_MIGRATION)),
  );
  if (stalled.length === 0) return [];
  return [
    `The split or merge of ${shardList(stalled)} makes no progress. If clients write as fast as it copies, slow them down until it ends. If a node lacks memory, give it more or delete data. \`khonsu shards cancel\` gives it up.`,
  ];
}

function resourceProblems({ memory, node, storage, warnings = [] }: NodeReport): string[] {
  const problems = warnings.map((warning) => `Node ${node} warns: ${warning}.`);
  const { freeBytes = null, sizeBytes = null } = storage ?? {};
  if (freeBytes !== null && sizeBytes !== null && freeBytes < FREE_DISK_MIN * sizeBytes)
    problems.push(`Node ${node} has ${percent(freeBytes / sizeBytes)} of its disk left.`);
  if (memory != null && memory.heapBytes > HEAP_MAX * memory.heapLimitBytes)
    problems.push(`Node ${node} uses ${percent(memory.heapBytes / memory.heapLimitBytes)} of its heap.`);
  return problems;
}

function percent(share: number): string {
  return `${(100 * share).toFixed(share < 0.01 ? 1 : 0)} %`;
}

/** Such as "node 1", or "nodes 1, 2 and 3". */
export function nodeList(nodes: readonly { readonly node: number }[]): string {
  return `${nodes.length === 1 ? "node" : "nodes"} ${listOf(
    nodes.map(({ node }) => node),
    "and",
  )}`;
}

function shardList(shards: readonly ShardReport[]): string {
  if (shards.length > LISTED_MAX) return `${shards.length} shards`;
  return `${shards.length === 1 ? "shard" : "shards"} ${listOf(
    shards.map(({ shard }) => shard),
    "and",
  )}`;
}

function listOf(numbers: readonly number[], word: string): string {
  if (numbers.length < 2) return numbers.join("");
  return `${numbers.slice(0, -1).join(", ")} ${word} ${numbers.at(-1)}`;
}

function verb(subjects: readonly unknown[], one: string, many: string): string {
  return subjects.length === 1 ? one : many;
}
