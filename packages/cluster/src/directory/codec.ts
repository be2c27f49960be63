/**
 * Encodes and decodes the directory's state, commands, requests and responses (proto/khonsu/directory/v1).
 * Unknown fields are errors.
 */
import { messageOf } from "@khonsu/core/errors";
import { ClusterError } from "../errors.ts";
import type { ReplicaUsage } from "../migration/growth/usage.ts";
import {
  bool,
  type Codec,
  checked,
  constant,
  double,
  empty,
  enumeration,
  type Field,
  type Fields,
  list,
  mapped,
  nested,
  oneOf,
  optional,
  presentDouble,
  presentString,
  presentUint,
  record,
  single,
  string,
  uint,
  uint32,
  uint32s,
} from "../wire/codec.ts";
import { decode, encode, malformed, rising } from "../wire/fields.ts";
import { span } from "../wire/migration-codec.ts";
import type { Admission, DirectoryCommand, DirectoryOutcome, DirectoryRefusal } from "./command.ts";
import type { DirectoryRequest, DirectoryResponse, GroupChange } from "./request.ts";
import type { DirectoryState } from "./state.ts";
import { directoryState, growthFields, move, optionalUint32, replica } from "./state-codec.ts";

type Command<K extends DirectoryCommand["kind"]> = Extract<DirectoryCommand, { kind: K }>;
type Request<K extends DirectoryRequest["kind"]> = Extract<DirectoryRequest, { kind: K }>;
type Response<K extends DirectoryResponse["kind"]> = Extract<DirectoryResponse, { kind: K }>;

/** A case of a union whose message is a record. */
function message<T extends { readonly kind: string }>(
  number: number,
  kind: T["kind"],
  fields: Omit<Fields<T>, "kind">,
): Field<T> {
  return nested(number, record<T>(kind, { kind: constant(kind), ...fields } as Fields<T>));
}

const admission: Codec<Admission> = record<Admission>("an admission", {
  node: uint32(1),
  nonce: string(2),
  address: string(3),
  zone: optional(presentString(4)),
  weight: double(5),
});

const command: Codec<DirectoryCommand> = checked(
  oneOf<DirectoryCommand>("a command", {
    found: single("found", "state", nested(1, directoryState)),
    admit: single("admit", "admission", nested(2, admission)),
    update: message<Command<"update">>(3, "update", {
      node: uint32(1),
      address: optional(presentString(2)),
      weight: optional(presentDouble(3)),
    }),
    remove: message<Command<"remove">>(4, "remove", { node: uint32(1) }),
    beginMove: message<Command<"beginMove">>(5, "beginMove", {
      group: uint32(1),
      add: optionalUint32(2),
      remove: optional(nested(3, replica)),
    }),
    endMove: message<Command<"endMove">>(6, "endMove", { group: uint32(1), move: nested(2, move) }),
    cancelMove: message<Command<"cancelMove">>(7, "cancelMove", {
      group: uint32(1),
      add: nested(2, replica),
    }),
    retire: message<Command<"retire">>(8, "retire", { node: uint32(1) }),
    setReplicas: message<Command<"setReplicas">>(9, "setReplicas", { replicas: uint32(1) }),
    beginMigration: message<Command<"beginMigration">>(10, "beginMigration", {
      source: uint32(1),
      target: optionalUint32(2),
      spans: list(3, span),
      founders: uint32s(4),
    }),
    cancelMigration: message<Command<"cancelMigration">>(11, "cancelMigration", {
      migrationNumber: uint32(1),
    }),
    endMigration: message<Command<"endMigration">>(12, "endMigration", {
      migrationNumber: uint32(1),
      isDone: bool(2),
    }),
    removeShard: message<Command<"removeShard">>(13, "removeShard", {
      shard: uint32(1),
      epoch: uint32(2),
      idFloor: uint(3),
    }),
    setGrowth: message<Command<"setGrowth">>(14, "setGrowth", growthFields),
  }),
  (value) => {
    if (value.kind !== "beginMigration") return value;
    if (value.spans.length === 0) throw malformed("a key migration has no spans");
    rising(value.spans, ({ from }) => from, "spans");
    return value;
  },
);

const refusal: Codec<DirectoryRefusal> = checked(
  record<DirectoryRefusal>("a refusal", {
    code: string(1) as Field<DirectoryRefusal["code"]>,
    message: string(2),
    retryable: bool(3),
  }),
  (value) => {
    if (/^KHONSU_[A-Z_]{1,64}$/.test(value.code)) return value;
    throw malformed(`a refusal has the code ${JSON.stringify(value.code)}`);
  },
);

const outcome: Codec<DirectoryOutcome> = oneOf<DirectoryOutcome>("an outcome", {
  done: single("done", "version", presentUint(1)),
  refused: single("refused", "refusal", nested(2, refusal)),
});

const changeGroup: Codec<Request<"changeGroup">> = mapped(
  record<GroupChange & { readonly group: number }>("a group change", {
    group: uint32(1),
    kind: enumeration(2, [undefined, "add", "promote", "remove", "transfer"]),
    replica: nested(3, replica),
  }),
  ({ group, change }) => ({ group, ...change }),
  ({ group, ...change }) => ({ kind: "changeGroup", group, change }),
);

const request: Codec<DirectoryRequest> = oneOf<DirectoryRequest>("a request", {
  hello: message<Request<"hello">>(1, "hello", { node: uint32(1), nonce: string(2) }),
  join: single("join", "admission", nested(2, admission)),
  fetch: message<Request<"fetch">>(3, "fetch", { after: uint(1) }),
  change: single("change", "command", nested(4, command)),
  inspect: message<Request<"inspect">>(5, "inspect", { group: uint32(1) }),
  changeGroup: nested(6, changeGroup),
  supportsMigrations: empty(7, "supportsMigrations"),
  usage: empty(8, "usage"),
});

const replicaUsage: Codec<ReplicaUsage> = record<ReplicaUsage>("the usage of a replica", {
  shard: uint32(1),
  isLeader: bool(2),
  bytes: uint(3),
  load: double(4),
});

const response: Codec<DirectoryResponse> = oneOf<DirectoryResponse>("a response", {
  greeting: message<Response<"greeting">>(1, "greeting", {
    self: nested(1, admission),
    clusterId: optional(presentString(2)),
    founding: optional(nested(3, directoryState)),
  }),
  state: single("state", "state", nested(2, directoryState)),
  nothingNew: empty(3, "nothingNew"),
  outcome: single("outcome", "outcome", nested(4, outcome)),
  group: message<Response<"group">>(5, "group", {
    isLeader: bool(1),
    voters: list(2, replica),
    learners: list(3, replica),
    isStopping: bool(4),
  }),
  groupChanged: empty(6, "groupChanged"),
  refused: single("refused", "refusal", nested(7, refusal)),
  usage: message<Response<"usage">>(8, "usage", { load: double(1), replicas: list(2, replicaUsage) }),
});

/** Every decoder throws ClusterError `KHONSU_DIRECTORY_MALFORMED`, and nothing else. */
function decoding<T>(what: string, codec: Codec<T>, bytes: Uint8Array): T {
  try {
    return decode(codec, bytes);
  } catch (cause) {
    const text = `Cannot decode ${bytes.length} bytes as a directory ${what}: ${messageOf(cause)}`;
    throw new ClusterError("KHONSU_DIRECTORY_MALFORMED", text, { cause });
  }
}

export function encodeState(value: DirectoryState): Uint8Array {
  return encode(directoryState, value);
}

export function decodeState(bytes: Uint8Array): DirectoryState {
  return decoding("state", directoryState, bytes);
}

/**
 * The numbers in a command come from operators, and the writer does not check them. An entry that cannot be
 * decoded would stop every replica of the directory, so the command is decoded once before it is proposed.
 *
 * @throws ClusterError `KHONSU_DIRECTORY_MALFORMED`, or RangeError, if a value does not fit its field
 */
export function encodeDirectoryCommand(value: DirectoryCommand): Uint8Array {
  const bytes = encode(command, value);
  const decoded = new Map(Object.entries(decodeDirectoryCommand(bytes)));
  for (const [name, given] of Object.entries(value)) {
    if (typeof given === "number" && !Object.is(decoded.get(name), given))
      throw new RangeError(`Cannot encode the command ${value.kind}: ${name} is ${given}`);
  }
  return bytes;
}

export function decodeDirectoryCommand(bytes: Uint8Array): DirectoryCommand {
  return decoding("command", command, bytes);
}

export function encodeRequest(value: DirectoryRequest): Uint8Array {
  if (value.kind === "change") encodeDirectoryCommand(value.command);
  return encode(request, value);
}

export function decodeRequest(bytes: Uint8Array): DirectoryRequest {
  return decoding("request", request, bytes);
}

export function encodeResponse(value: DirectoryResponse): Uint8Array {
  return encode(response, value);
}

export function decodeResponse(bytes: Uint8Array): DirectoryResponse {
  return decoding("response", response, bytes);
}
