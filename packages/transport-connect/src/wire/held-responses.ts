/**
 * Shard responses that are too large for one message, such as the value of a key that has grown through
 * appends. The node holds the encoded response and sends a placeholder instead. The requester then fetches it
 * in pieces from the same node (`HeldAnswer` of proto/khonsu/shard/v1/request.proto). Pieces are ordinary
 * responses, so they need no extra queueing rules, and other messages can pass between them.
 *
 * A version without held responses treats the placeholder as malformed. It could not have received the full
 * response either.
 */
import { EarliestTimer } from "@khonsu/cluster/internal";
import { type WireReader, WireWriter } from "@khonsu/cluster/wire";
import type { Runtime } from "@khonsu/core";
import { TransportError } from "../errors.ts";
import { malformed, readerOf } from "./malformed.ts";

export interface HeldResponsesOptions {
  readonly runtime: Pick<Runtime, "now" | "random" | "schedule">;
  /**
   * The maximum total size of held responses. A single response may exceed it when no other is held. Default
   * 256 MiB.
   */
  readonly bytesMax?: number;
  /**
   * The size of a piece. A link between nodes sends nothing else meanwhile, and a message must have room for
   * it. Default 1 MiB.
   */
  readonly pieceBytes?: number;
  /** How long a response is held after the last request for a piece, in milliseconds. Default 30,000. */
  readonly keepMs?: number;
}

/** Field numbers in `ShardRequest` and `ShardAnswer`. */
const PIECE_REQUEST = 9;
const HELD_RESPONSE = 11;
const PIECE = 12;
const DEFAULT_BYTES_MAX = 256 * 1024 * 1024;
const DEFAULT_PIECE_BYTES = 1024 * 1024;
const DEFAULT_KEEP_MS = 30_000;

interface Held {
  readonly bytes: Uint8Array;
  readonly owner: object | undefined;
  until: number;
}

export class HeldResponses {
  readonly #runtime: HeldResponsesOptions["runtime"];
  readonly #bytesMax: number;
  readonly #pieceBytes: number;
  readonly #keepMs: number;
  readonly #held = new Map<number, Held>();
  readonly #timer: EarliestTimer;
  #bytes = 0;

  constructor(options: HeldResponsesOptions) {
    const { runtime } = options;
    this.#runtime = runtime;
    this.#bytesMax = options.bytesMax ?? DEFAULT_BYTES_MAX;
    this.#pieceBytes = options.pieceBytes ?? DEFAULT_PIECE_BYTES;
    this.#keepMs = options.keepMs ?? DEFAULT_KEEP_MS;
    this.#timer = new EarliestTimer(runtime, (now) => this.#expire(now));
  }

  /** The size of all held responses. */
  get bytes(): number {
    return this.#bytes;
  }

  /**
   * Holds a response and returns the placeholder to send instead.
   *
   * @param owner the client that the response is for. One client's responses may use at most half of the
   * space.
   * @throws TransportError `KHONSU_OVERLOADED` if too much is held already
   */
  hold(bytes: Uint8Array, owner?: object): Uint8Array {
    this.#requireRoom(this.#bytes, bytes.length, this.#bytesMax);
    if (owner !== undefined) this.#requireRoom(this.#bytesOf(owner), bytes.length, this.#bytesMax / 2);
    // Random, so that a request for a response from an earlier run of the node finds none.
    const number = 1 + Math.floor(this.#runtime.random() * (Number.MAX_SAFE_INTEGER - 1));
    this.#drop(number);
    const until = this.#runtime.now() + this.#keepMs;
    this.#held.set(number, { bytes, owner, until });
    this.#bytes += bytes.length;
    this.#timer.setFor(until);
    return message(HELD_RESPONSE, number, bytes.length);
  }

  /**
   * The response to a request for a piece; undefined if `request` is of another kind.
   *
   * @param room the maximum bytes that can be sent now. A piece has at most half of them, and at least one
   * byte.
   * @throws TransportError `KHONSU_OVERLOADED` if the response is no longer held; the request is then retried
   */
  pieceFor(request: Uint8Array, room = Number.POSITIVE_INFINITY): Uint8Array | undefined {
    const pair = readPair(request, PIECE_REQUEST);
    if (pair === undefined) return undefined;
    const [number, from] = pair;
    const held = this.#held.get(number);
    if (held === undefined || from >= held.bytes.length) {
      throw new TransportError("KHONSU_OVERLOADED", "Cannot respond: the large response is no longer held");
    }
    held.until = this.#runtime.now() + this.#keepMs;
    const length = Math.max(1, Math.min(this.#pieceBytes, Math.floor(room / 2)));
    const end = Math.min(held.bytes.length, from + length);
    if (end === held.bytes.length) this.#drop(number);
    const writer = new WireWriter(end - from + 32);
    writer.presentBytes(PIECE, held.bytes.subarray(from, end));
    return writer.finish();
  }

  /** Discards the responses for a client that has disconnected. */
  forget(owner: object): void {
    for (const [number, held] of this.#held) if (held.owner === owner) this.#drop(number);
  }

  /** Discards all responses. */
  close(): void {
    this.#timer.clear();
    this.#held.clear();
    this.#bytes = 0;
  }

  #bytesOf(owner: object): number {
    let sum = 0;
    for (const held of this.#held.values()) if (held.owner === owner) sum += held.bytes.length;
    return sum;
  }

  #requireRoom(held: number, bytes: number, bytesMax: number): void {
    if (held === 0 || held + bytes <= bytesMax) return;
    const message = `Cannot respond: large responses of ${held} bytes are waiting to be fetched`;
    throw new TransportError("KHONSU_OVERLOADED", message);
  }

  #drop(number: number): void {
    this.#bytes -= this.#held.get(number)?.bytes.length ?? 0;
    this.#held.delete(number);
  }

  #expire(now: number): number {
    let next = Number.POSITIVE_INFINITY;
    for (const [number, { until }] of this.#held) {
      if (until <= now) this.#drop(number);
      else next = Math.min(next, until);
    }
    return next;
  }
}

/**
 * The bytes of a shard's response. If the node holds the response, its pieces are fetched first.
 *
 * @param call sends a request to the node that gave `response`
 * @throws TransportError `KHONSU_FRAME_MALFORMED`; the error of `call`
 */
export async function wholeResponse(
  response: Uint8Array,
  call: (request: Uint8Array) => Promise<Uint8Array>,
): Promise<Uint8Array> {
  const held = readPair(response, HELD_RESPONSE);
  if (held === undefined) return response;
  const [number, length] = held;
  const whole = new Uint8Array(length);
  for (let from = 0; from < length;) {
    const piece = readPiece(await call(message(PIECE_REQUEST, number, from)));
    if (from + piece.length > length)
      throw malformed("the pieces of a response are longer than the response");
    whole.set(piece, from);
    from += piece.length;
  }
  return whole;
}

/** A message whose only field has two numbers. */
function message(field: number, first: number, second: number): Uint8Array {
  const writer = new WireWriter(32);
  const start = writer.begin(field);
  writer.uint(1, first);
  writer.uint(2, second);
  writer.end(start);
  return writer.finish();
}

/** The two numbers in `field`; undefined if the message begins with another field. */
function readPair(bytes: Uint8Array, field: number): readonly [number, number] | undefined {
  // The tag of a length-delimited field. Nearly all messages start differently and are not inspected further.
  if (bytes[0] !== field * 8 + 2) return undefined;
  const reader = readerOf(bytes);
  reader.field();
  return reader.nested((nested) => {
    const pair: [number, number] = [0, 0];
    for (let at = nested.field(); at !== 0; at = nested.field()) pair[slotOf(nested, at)] = nested.uint();
    return pair;
  });
}

function slotOf(reader: WireReader, field: number): 0 | 1 {
  if (field === 1) return 0;
  if (field === 2) return 1;
  throw reader.unsupported(`a held response has field ${field}`);
}

function readPiece(bytes: Uint8Array): Uint8Array {
  const reader = readerOf(bytes);
  const piece = reader.field() === PIECE ? reader.bytes() : undefined;
  if (piece === undefined || piece.length === 0)
    throw malformed("a response is not a piece of a held response");
  return piece;
}
