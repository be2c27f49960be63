/** A WebSocket with any headers, which reads only when it is told to. */
import { request } from "node:http";
import type { Socket } from "node:net";

export class RawSocket implements Disposable {
  readonly #socket: Socket;

  private constructor(socket: Socket) {
    this.#socket = socket.on("error", () => {}).pause();
  }

  /** @throws Error with the status of a refusal */
  static open(address: string, path: string, headers: Readonly<Record<string, string>>): Promise<RawSocket> {
    const handshake = {
      connection: "upgrade",
      upgrade: "websocket",
      "sec-websocket-key": Buffer.alloc(16).toString("base64"),
      "sec-websocket-version": "13",
    };
    return new Promise((resolve, reject) => {
      request(`http://${address}${path}`, { agent: false, headers: { ...handshake, ...headers } })
        .on("upgrade", (_, socket) => resolve(new RawSocket(socket)))
        .on("response", (response) => reject(new Error(`Refused with ${response.resume().statusCode}`)))
        .on("error", reject)
        .end();
    });
  }

  /** Sends a text of less than 64 KiB, with a mask of zeros. */
  send(text: string): void {
    const payload = Buffer.from(text);
    const { length } = payload;
    const size = length < 126 ? [0x80 | length] : [0x80 | 126, length >> 8, length & 0xff];
    this.#socket.write(Buffer.concat([Buffer.from([0x81, ...size, 0, 0, 0, 0]), payload]));
  }

  /** Reads until a piece matches, and returns the match; "closed" if the node closes the socket before. */
  async readUntil(pattern: RegExp): Promise<string> {
    let tail = "";
    try {
      for await (const piece of this.#socket.iterator({ destroyOnReturn: false })) {
        tail = tail.slice(-256) + piece.toString("latin1");
        const [match] = pattern.exec(tail) ?? [];
        if (match !== undefined) return match;
      }
    } catch {
      // The node has reset the connection.
    }
    return "closed";
  }

  [Symbol.dispose](): void {
    this.#socket.destroy();
  }
}
