/** The checks and conversions of the messages in proto/khonsu/shard/v1/entry.proto. */

import { malformed, NO_ITEMS } from "../../protobuf/fields.ts";
import type { Command } from "../../shard/command.ts";
import { ROWS_VERSION } from "../../shard/feature-versions.ts";

type Kind<K extends Command["kind"]> = Extract<Command, { kind: K }>;

export function checkPrepare(prepare: Kind<"prepare">): Kind<"prepare"> {
  if (!prepare.participants.includes(prepare.id.home)) throw malformed("home is not a participant");
  return prepare;
}

/** A commit whose only participant is its home shard does not list it. */
export function fromCommit({ kind, id, participants, request, votes }: Kind<"commit">): Kind<"commit"> {
  return { kind, id, participants: participants.length > 1 ? participants : NO_ITEMS, request, votes };
}

export function toCommit({ kind, id, participants, request, votes }: Kind<"commit">): Kind<"commit"> {
  const isAlone = participants.length === 0;
  if (isAlone !== (votes === undefined) || participants.length === 1)
    throw malformed("votes must be present if and only if there are other participants");
  if (!isAlone && !participants.includes(id.home)) throw malformed("home is not a participant");
  return { kind, id, participants: isAlone ? [id.home] : participants, request, votes };
}

/**
 * Nodes whose highest feature is rows accept any version and would continue with their own rules. They stop
 * at a field that they do not know.
 */
export function fromFeatureVersion({ kind, version }: Kind<"featureVersion">) {
  return { kind, version, isMandatory: version > ROWS_VERSION };
}

export function toFeatureVersion({ kind, version }: Kind<"featureVersion">): Kind<"featureVersion"> {
  return { kind, version };
}
