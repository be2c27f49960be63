/** Encodes and decodes the entries of a shard's log (proto/khonsu/shard/v1/entry.proto). */

import type { TransactionId } from "@khonsu/2pc";
import { ClusterError } from "../errors.ts";
import type { Command } from "../shard/command.ts";
import { type Commitment, ROWS_VERSION, type ShardTransaction } from "../shard/transaction.ts";
import {
  bool,
  type Codec,
  checked,
  constant,
  list,
  mapped,
  nested,
  oneOf,
  record,
  uint,
  uint32s,
  writeNested,
  writeWithRows,
} from "./codec.ts";
import { decode, encode, itself, malformed, once, rising } from "./fields.ts";
import { forget, give, receive, take, withdraw } from "./migration-codec.ts";
import { outcome } from "./outcome-codec.ts";
import { commitment, transaction, transactionId } from "./transaction-codec.ts";
import { dropUpload, uploadPiece } from "./upload-codec.ts";
import { write } from "./write-codec.ts";

type Kind<K extends Command["kind"]> = Extract<Command, { kind: K }>;
type Acknowledgement = Kind<"acknowledgements">["items"][number];

/** @throws RangeError for keys or column names that are not well-formed strings */
export function encodeCommand(command: Command): Uint8Array {
  return encode(commandCodec, command);
}

/**
 * Decodes a command. Byte arrays in it are views of `bytes`, which must not change afterwards.
 *
 * @throws ClusterError `KHONSU_ENTRY_MALFORMED` if the bytes are not an entry; `KHONSU_ENTRY_UNSUPPORTED` if
 * a later version wrote them. Nothing else is thrown, whatever the bytes are.
 */
export function decodeCommand(bytes: Uint8Array): Command {
  return decode(commandCodec, bytes);
}

/**
 * Checks that the command is for this shard. The home shard of a transaction gets no prepare, because its
 * commit is its vote. The leader checks before it proposes: a wrong command in the log would stop every
 * replica.
 *
 * @throws ClusterError `KHONSU_ENTRY_MALFORMED` if it is for another shard
 * @internal
 */
export function assertAddressed(command: Command, shard: number): void {
  const isAddressed =
    command.kind === "prepare"
      ? command.participants.includes(shard) && command.id.home !== shard
      : (command.kind !== "commit" && command.kind !== "acknowledge") || command.id.home === shard;
  if (isAddressed) return;
  throw new ClusterError(
    "KHONSU_ENTRY_MALFORMED",
    `Cannot propose: a ${command.kind} for another shard than ${shard}`,
  );
}

function checkParticipants(participants: readonly number[], home: number | undefined): void {
  if (participants.length === 0) throw malformed("there are no participants");
  rising(participants, itself, "participants");
  if (home !== undefined && !participants.includes(home)) throw malformed("home is not a participant");
}

const prepare: Codec<Kind<"prepare">> = checked(
  record<Kind<"prepare">>("a prepare", {
    kind: constant("prepare"),
    id: nested(1, transactionId),
    participants: uint32s(2),
    request: nested(3, transaction),
  }),
  (command) => {
    checkParticipants(command.participants, command.id.home);
    return command;
  },
);

const participantsOfCommit = uint32s(3);

/**
 * Hand-written, because most entries are commits. One whose only participant is its home shard does not list
 * it.
 */
const commit: Codec<Kind<"commit">> = {
  write: (writer, { id, request, participants, votes }) => {
    writeNested(writer, 1, transactionId, id);
    writeWithRows(writer, 2, transaction, request);
    if (participants.length > 1) participantsOfCommit.write(writer, participants);
    if (votes !== undefined) writeNested(writer, 4, commitment, votes);
  },
  read: (reader) => {
    let seen = 0;
    let id: TransactionId | undefined;
    let request: ShardTransaction | undefined;
    let votes: Commitment | undefined;
    const listed: number[] = [];
    for (let field = reader.field(); field !== 0; field = reader.field()) {
      if (field !== 3) seen = once(reader, seen, field, "a commit");
      if (field === 1) id = reader.nested(transactionId.read);
      else if (field === 2) request = reader.nested(transaction.read);
      else if (field === 3) reader.uint32s(listed);
      else if (field === 4) votes = reader.nested(commitment.read);
      else throw reader.unsupported(`a commit has field ${field}`);
    }
    if (id === undefined || request === undefined) throw malformed("a commit has no id or no request");
    const isAlone = listed.length === 0;
    if (isAlone !== (votes === undefined) || listed.length === 1) {
      throw malformed("votes must be present if and only if there are other participants");
    }
    if (!isAlone) checkParticipants(listed, id.home);
    return { kind: "commit", id, participants: isAlone ? [id.home] : listed, request, votes };
  },
};

const decide: Codec<Kind<"decide">> = record("a decision", {
  kind: constant("decide"),
  id: nested(1, transactionId),
  outcome: nested(2, outcome),
});

const acknowledge: Codec<Kind<"acknowledge">> = checked(
  record<Kind<"acknowledge">>("an acknowledgement", {
    kind: constant("acknowledge"),
    id: nested(1, transactionId),
    participants: uint32s(2),
  }),
  (command) => {
    checkParticipants(command.participants, undefined);
    return command;
  },
);

const acknowledgement: Codec<Acknowledgement> = checked(
  record<Acknowledgement>("an acknowledgement", { id: nested(1, transactionId), participants: uint32s(2) }),
  (item) => {
    checkParticipants(item.participants, undefined);
    return item;
  },
);

const acknowledgements: Codec<Kind<"acknowledgements">> = record("acknowledgements", {
  kind: constant("acknowledgements"),
  items: list(1, acknowledgement),
});

const advance: Codec<Kind<"advance">> = record("an advance", {
  kind: constant("advance"),
  timestamp: uint(1),
});

const floors: Codec<Kind<"floors">> = record("floors", {
  kind: constant("floors"),
  gcFloor: uint(1),
  idFloor: uint(2),
});

/**
 * Nodes whose highest feature is rows accept any version and would continue with their own rules. They stop
 * at a field that they do not know.
 */
const featureVersion: Codec<Kind<"featureVersion">> = mapped(
  record<{ version: number; isMandatory: boolean }>("featureVersion", {
    version: uint(1),
    isMandatory: bool(2),
  }),
  ({ version }) => ({ version, isMandatory: version > ROWS_VERSION }),
  ({ version }) => ({ kind: "featureVersion", version }),
);

const build: Codec<Kind<"build">> = record("a build", { kind: constant("build"), write: nested(1, write) });

export const commandCodec: Codec<Command> = oneOf<Command>("an entry", {
  prepare: nested(1, prepare),
  commit: nested(2, commit),
  decide: nested(3, decide),
  acknowledge: nested(4, acknowledge),
  advance: nested(5, advance),
  floors: nested(6, floors),
  acknowledgements: nested(7, acknowledgements),
  give: nested(8, give),
  withdraw: nested(9, withdraw),
  receive: nested(10, receive),
  take: nested(11, take),
  forget: nested(12, forget),
  featureVersion: nested(13, featureVersion),
  piece: nested(14, uploadPiece),
  dropUpload: nested(15, dropUpload),
  build: nested(16, build),
});
