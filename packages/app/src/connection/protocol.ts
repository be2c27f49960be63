/**
 * The WebSocket between a client and a node (docs/internals/spec/functions.md). A message is text with one
 * item per line. An item is a kind and its fields, separated by spaces. Only the last field may contain
 * spaces, and as JSON it contains no line break, so arguments and replies pass without being parsed.
 */
import { refusal } from "../reply.ts";

/** The number is that of the protocol. No function can have this name. */
export const SOCKET_PATH = "/app/socket.v1";

/** A client's first item, and the response of the node, without which a client of 0.5.0 keeps no order. */
export const HELLO = "ping 2";
export const HELLO_RESPONSE = "pong 2";
/** Follows `HELLO`, and gets no response. A node refuses a client that has not sent both. */
export const HELLO_3 = "ping 3";

/** The maximum length of a client's message with more than one item. */
export const MESSAGE_LENGTH_MAX = 128 * 1024;
/** No node accepts more bytes as the arguments of a call. */
export const ARGUMENT_BYTES_MAX = 512 * 1024;

/** Reads the fields of one item. Fields after its end are empty. */
export class Fields {
  readonly #line: string;
  #at = 0;

  constructor(line: string) {
    this.#line = line;
  }

  next(): string {
    const space = this.#line.indexOf(" ", this.#at);
    const end = space < 0 ? this.#line.length : space;
    const field = this.#line.slice(this.#at, end);
    this.#at = end + 1;
    return field;
  }

  rest(): string {
    return this.#line.slice(this.#at);
  }
}

/** Whether the text has more than `bytesMax` bytes in UTF-8. Short text is not encoded. */
export function isLargerThan(text: string, bytesMax: number): boolean {
  return 3 * text.length > bytesMax && new TextEncoder().encode(text).length > bytesMax;
}

/** Separates the arguments, and the replies, of the parts of a subscription. Compact JSON contains none. */
export const PART_SEPARATOR = "\t";
export const OTHER_USER = refusal(
  "KHONSU_UNAUTHENTICATED",
  "The subscription has ended: the user has changed",
);
