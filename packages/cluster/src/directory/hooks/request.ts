/** The checks and conversions of the messages in proto/khonsu/directory/v1/request.proto. */
import type { DirectoryRequest, GroupChange } from "../request.ts";

type ChangeGroup = Extract<DirectoryRequest, { kind: "changeGroup" }>;
type ChangeMessage = Omit<ChangeGroup, "change"> &
  Pick<GroupChange, "replica"> & { readonly change: GroupChange["kind"] };

export function fromChangeGroup({ kind, group, change }: ChangeGroup): ChangeMessage {
  return { kind, group, change: change.kind, replica: change.replica };
}

export function toChangeGroup({ kind, group, change, replica }: ChangeMessage): ChangeGroup {
  return { kind, group, change: { kind: change, replica } };
}
