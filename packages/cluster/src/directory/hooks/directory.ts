/** The checks and conversions of the messages in proto/khonsu/directory/v1/directory.proto. */

import { checkErrorCode } from "../../protobuf/fields.ts";
import type { DirectoryRefusal } from "../command.ts";
import type { DirectoryState, GroupRecord, Member } from "../state.ts";

type StateMessage = Omit<DirectoryState, "members" | "groups"> & {
  readonly members: readonly Member[];
  readonly groups: readonly GroupRecord[];
};

export function fromState(state: DirectoryState): StateMessage {
  return { ...state, members: [...state.members.values()], groups: [...state.groups.values()] };
}

export function toState(message: StateMessage): DirectoryState {
  const members = new Map(message.members.map((each) => [each.node, each]));
  const groups = new Map(message.groups.map((each) => [each.group, each]));
  return { ...message, members, groups };
}

export function checkRefused(
  refusal: Omit<DirectoryRefusal, "code"> & { readonly code: string },
): DirectoryRefusal {
  checkErrorCode(refusal.code);
  return refusal as DirectoryRefusal;
}
