/** Fetches `GET /status.json` from the given nodes and from the members that they know. */
import { messageOf } from "@khonsu/core/errors";
import { CommandError } from "../../failure.ts";
import type { NodeStatus } from "../../node/node-status.ts";
import { reach } from "../reach.ts";
import { type NodeConnection, send } from "./send.ts";

export interface StatusConnection extends NodeConnection {
  readonly addresses: readonly string[];
  /** The timeout for a node that accepts a connection, in milliseconds. Default: a short one. */
  readonly timeoutMs?: number | undefined;
}

/** The response of one node, or the reason why there is none. */
export type StatusResponse = { readonly address: string } & (
  | { readonly status: NodeStatus; readonly problem?: undefined }
  | { readonly status?: undefined; readonly problem: string }
);

/**
 * Queries the nodes in turn until one responds, then queries all members that this node knows. A starting
 * node may not know its cluster yet. Its response is used only if there is no better one.
 *
 * @returns a response for each member, by address; at least one has a status
 * @throws CommandError `KHONSU_UNAVAILABLE` if none of the addresses responds
 */
export function fetchCluster(connection: StatusConnection): Promise<readonly StatusResponse[]> {
  return firstGood(connection, (address) => fetchFrom(address, connection), knowsCluster);
}

/**
 * Queries the addresses in turn until a response is good. If none is, it returns the first.
 * @throws CommandError `KHONSU_UNAVAILABLE` if none of the addresses responds
 */
export async function firstGood<T>(
  { addresses, timeoutMs }: StatusConnection,
  query: (address: string) => Promise<T>,
  isGood: (response: T) => boolean,
): Promise<T> {
  const problems: string[] = [];
  let first: T | undefined;
  for (const address of await reach(addresses, timeoutMs)) {
    try {
      const response = await query(address);
      if (isGood(response)) return response;
      first ??= response;
    } catch (error) {
      problems.push(`${address}: ${messageOf(error) || "no connection"}`);
    }
  }
  if (first !== undefined) return first;
  throw new CommandError(`No node answers: ${problems.join("; ")}`, { code: "KHONSU_UNAVAILABLE" });
}

/**
 * Like `fetchCluster`, for callers that act on the responses. It also throws if no node knows its cluster.
 */
export async function fetchKnownCluster(connection: StatusConnection): Promise<readonly StatusResponse[]> {
  const responses = await fetchCluster(connection);
  if (knowsCluster(responses)) return responses;
  throw new CommandError("The node does not know its cluster yet: try again", { code: "KHONSU_UNAVAILABLE" });
}

/** False while the nodes that respond are starting, and so cannot name the other members. */
export function knowsCluster(responses: readonly StatusResponse[]): boolean {
  return newestOf(responses).placement.version > 0;
}

/** The status with the newest directory. A node that has just started may know an old one. */
export function newestOf(responses: readonly StatusResponse[]): NodeStatus {
  return responses
    .flatMap(({ status }) => status ?? [])
    .reduce((newest, status) => (status.placement.version > newest.placement.version ? status : newest));
}

/**
 * Queries one node, then all members that it knows. @throws Error that explains why the node has no status
 */
async function fetchFrom(address: string, connection: NodeConnection): Promise<readonly StatusResponse[]> {
  const { problem, status } = await fetchStatus(address, connection);
  if (status === undefined) throw new Error(problem);
  return withOthers(address, status, connection);
}

/** Queries all addresses in parallel. */
export function queryNodes(
  addresses: readonly string[],
  connection: NodeConnection,
): Promise<readonly StatusResponse[]> {
  return Promise.all(addresses.map((address) => fetchStatus(address, connection)));
}

async function withOthers(
  address: string,
  status: NodeStatus,
  connection: NodeConnection,
): Promise<readonly StatusResponse[]> {
  const members = status.members.filter(({ state }) => state === "active" || state === "leaving");
  const others = members
    .filter(({ node }) => node !== status.node)
    .map((member) => fetchStatus(member.address, connection));
  return [{ address, status }, ...(await Promise.all(others))];
}

async function fetchStatus(address: string, connection: NodeConnection): Promise<StatusResponse> {
  try {
    const status = JSON.parse(await get(address, connection)) as Partial<NodeStatus>;
    if (status.format !== 1) throw new Error(`its status has format ${status.format}; this version knows 1`);
    return { address, status: status as NodeStatus };
  } catch (error) {
    return { address, problem: messageOf(error) || "no connection" };
  }
}

async function get(address: string, connection: NodeConnection): Promise<string> {
  const { status, text } = await send(address, { method: "GET", path: "/status.json" }, connection);
  if (status !== 200) throw refusalOf(status);
  return text;
}

/** The error for an HTTP status that denies access. */
export function refusalOf(status: number): Error {
  if (status === 401)
    return new Error("it shows its status only to clients with a token or a certificate (--help)");
  if (status === 403)
    return new Error(
      "it does not know the host name in this address: add the name to its setting `allowedHosts`",
    );
  if (status === 404) return new Error("its status page is disabled (its setting `pages`)");
  return new Error(`it answered ${status}`);
}
