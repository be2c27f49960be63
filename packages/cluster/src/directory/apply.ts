/**
 * Applies a command to the state of the directory. The result depends on nothing else, so that all replicas
 * agree (PL-3). A change that would leave a group without a majority is rejected (PL-5). Repeating a command
 * changes nothing.
 */
import { type Change, Refused } from "./change.ts";
import type { DirectoryCommand, DirectoryOutcome } from "./command.ts";
import { admit, remove, retire, setReplicas, update } from "./membership/member-changes.ts";
import {
  beginMigration,
  cancelMigration,
  endMigration,
  removeShard,
  setGrowth,
} from "./migration-changes.ts";
import { beginMove, cancelMove, endMove } from "./rebalance/move-changes.ts";
import type { DirectoryState } from "./state.ts";

export interface Applied {
  /** Undefined before the cluster is bootstrapped. */
  readonly state: DirectoryState | undefined;
  readonly outcome: DirectoryOutcome;
}

export function applyCommand(state: DirectoryState | undefined, command: DirectoryCommand): Applied {
  if (state === undefined) {
    if (command.kind === "found") return done(command.state);
    return refused(state, new Refused("KHONSU_NOT_FOUNDED", "The cluster is not bootstrapped yet"));
  }
  const changed = change(state, command);
  if (changed instanceof Refused) return refused(state, changed);
  return done(changed === state ? state : { ...changed, version: state.version + 1 });
}

function done(state: DirectoryState): Applied {
  return { state, outcome: { kind: "done", version: state.version } };
}

function refused(state: DirectoryState | undefined, { code, message }: Refused): Applied {
  const retryable = code === "KHONSU_NOT_FOUNDED" || code === "KHONSU_MOVE_REFUSED";
  return { state, outcome: { kind: "refused", refusal: { code, message, retryable } } };
}

function change(state: DirectoryState, command: DirectoryCommand): Change {
  switch (command.kind) {
    case "found":
      return state;
    case "admit":
      return admit(state, command.admission);
    case "update":
      return update(state, command);
    case "remove":
      return remove(state, command.node);
    case "retire":
      return retire(state, command.node);
    case "setReplicas":
      return setReplicas(state, command.replicas);
    case "beginMove":
      return beginMove(state, command.group, command.add, command.remove);
    case "endMove":
      return endMove(state, command.group, command.move);
    case "cancelMove":
      return cancelMove(state, command.group, command.add, command.isLost);
    case "beginMigration":
      return beginMigration(state, command.source, command.target, command.spans, command.founders);
    case "cancelMigration":
      return cancelMigration(state, command.migrationNumber);
    case "endMigration":
      return endMigration(state, command.migrationNumber, command.isDone);
    case "removeShard":
      return removeShard(state, command.shard, command.epoch, command.idFloor);
    case "setGrowth":
      return setGrowth(state, command);
  }
}
