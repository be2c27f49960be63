import { ClusterError } from "../errors.ts";
import { jittered, pause } from "../time/pause.ts";
import type { DirectoryCommand } from "./command.ts";
import type { MemberContext } from "./directory.ts";
import { migrationsOf } from "./migration-changes.ts";
import type { DirectoryRequest } from "./request.ts";
import { activeMembers, DIRECTORY_GROUP, type DirectoryState, replicasIn } from "./state.ts";

type NodeCaller = Pick<MemberContext, "runtime" | "call" | "isClosed">;

/** How long to wait for a node that does not respond, in milliseconds. It may be restarting. */
const STARTING_MS = 8000;

/** @throws ClusterError `KHONSU_UNAVAILABLE` if a member does not respond, or does not support the command */
export async function ensureKnown(
  command: DirectoryCommand,
  state: DirectoryState,
  caller: NodeCaller,
): Promise<void> {
  const request = requestFor(command, state);
  if (request === undefined) return;
  const active = activeMembers(state).map(({ node }) => node);
  // A leaving member applies the command while it hosts the directory. A dead one must not block it.
  const leaving = replicasIn(state.groups.get(DIRECTORY_GROUP)!).filter(({ node }) => !active.includes(node));
  await Promise.all([
    ...active.map((node) => requestWithRetries(node, request, caller)),
    ...leaving.map(async ({ node }) => {
      const response = await caller
        .call(node, { kind: "fetch", after: state.version })
        .catch(() => undefined);
      if (response !== undefined) await requestWithRetries(node, request, caller);
    }),
  ]);
}

/**
 * A request that versions without the command reject; undefined if the log already contains such commands.
 */
function requestFor(command: DirectoryCommand, state: DirectoryState): DirectoryRequest | undefined {
  const { kind } = command;
  if (kind === "cancelMove" && command.isLost) return { kind: "supportsLostReplicas" };
  const { last, removed } = migrationsOf(state);
  if (removed.length > 0 || state.growth !== undefined) return undefined;
  if (kind === "removeShard" || kind === "setGrowth") return { kind: "usage" };
  return kind === "beginMigration" && last === 0 ? { kind: "supportsMigrations" } : undefined;
}

async function requestWithRetries(
  node: number,
  request: DirectoryRequest,
  { call, isClosed, runtime }: NodeCaller,
): Promise<void> {
  const deadline = runtime.now() + STARTING_MS;
  for (;;) {
    try {
      await call(node, request);
      return;
    } catch (cause) {
      if (runtime.now() >= deadline || isClosed()) {
        const message = `Node ${node} does not answer, or runs an older version that does not support this change of the cluster`;
        throw new ClusterError("KHONSU_UNAVAILABLE", message, { retryable: true, cause });
      }
      await pause(runtime, jittered(runtime, 500));
    }
  }
}
