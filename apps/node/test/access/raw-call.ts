/** Calls a node in each of its protocols, with control over the headers and over when the body is sent. */
import { request as httpRequest, type IncomingHttpHeaders } from "node:http";
import { connect } from "node:http2";
import type { Readable, Writable } from "node:stream";
import { Code } from "@connectrpc/connect";

/** "json" and "http" use HTTP/1.1, the others HTTP/2. */
export type Protocol = "json" | "connect" | "grpc" | "grpc-web" | "http";

export interface CallOptions {
  readonly address: string;
  readonly path: string;
  readonly protocol: Protocol;
  /** Whether Connect's protocol has envelopes for this method. */
  readonly isStream: boolean;
  readonly method?: "GET" | "POST" | undefined;
  readonly headers: Readonly<Record<string, string>>;
}

export interface RawCall {
  /** Sends one message and ends the request. */
  /** @param announcedBytes the length that the envelope declares, if it is not that of the message */
  send(message: Uint8Array, announcedBytes?: number): void;
  /** The name of the status, such as "PermissionDenied". "OK" as soon as a message arrives, if `isEager`. */
  outcome(isEager?: boolean): Promise<string>;
  close(): void;
}

const HTTP_CODES: Readonly<Record<number, string>> = {
  200: "OK",
  400: "InvalidArgument",
  401: "Unauthenticated",
  403: "PermissionDenied",
  413: "ResourceExhausted",
};

export function openCall(options: CallOptions): RawCall {
  const { address, isStream, method = "POST", path, protocol } = options;
  const hasEnvelopes = protocol.startsWith("grpc") || isStream;
  const { host = address, ...others } = options.headers;
  const headers = { "content-type": contentTypeOf(protocol, isStream), ...others };
  const received = { status: 0, headers: {} as IncomingHttpHeaders, body: Buffer.alloc(0) };
  const ended = Promise.withResolvers<void>();
  const hasData = Promise.withResolvers<void>();
  const read = (response: Readable) => {
    response.on("data", (chunk: Buffer) => {
      received.body = Buffer.concat([received.body, chunk]);
      if (hasEnvelopes && received.body[0] === 0) hasData.resolve();
    });
    for (const event of ["end", "error", "close"]) response.on(event, () => ended.resolve());
  };
  let request: Writable;
  let close: () => void;
  if (protocol === "json" || protocol === "http") {
    const sent = httpRequest(`http://${address}${path}`, {
      method,
      agent: false,
      headers: { ...headers, host },
    });
    sent.on("response", (response) => {
      Object.assign(received, { status: response.statusCode, headers: response.headers });
      read(response);
    });
    sent.on("error", () => received.status === 0 && ended.resolve()).flushHeaders();
    [request, close] = [sent, () => sent.destroy()];
  } else {
    const session = connect(`http://${address}`).on("error", () => {});
    const stream = session.request({ ":method": method, ":path": path, ":authority": host, ...headers });
    stream.on("response", (all) => Object.assign(received, { status: all[":status"], headers: all }));
    stream.on("trailers", (all) => Object.assign(received.headers, all));
    read(stream);
    [request, close] = [stream, () => session.destroy()];
  }
  return {
    send: (message, announcedBytes) => {
      if (!request.writable) return;
      if (method === "GET") return void request.end();
      if (hasEnvelopes) request.write(envelopeOf(announcedBytes ?? message.length));
      request.end(message);
    },
    outcome: (isEager = false) => {
      const atEnd = ended.promise.then(() => statusIn(received));
      return Promise.race(isEager ? [atEnd, hasData.promise.then(() => "OK")] : [atEnd]).finally(close);
    },
    close,
  };
}

function contentTypeOf(protocol: Protocol, isStream: boolean): string {
  if (protocol.startsWith("grpc")) return `application/${protocol}`;
  return `application/${isStream ? "connect+" : ""}${protocol === "connect" ? "proto" : "json"}`;
}

function envelopeOf(messageBytes: number): Buffer {
  const prefix = Buffer.alloc(5);
  prefix.writeUInt32BE(messageBytes, 1);
  return prefix;
}

function statusIn({ body, headers, status }: { status: number; headers: IncomingHttpHeaders; body: Buffer }) {
  const text = body.toString("latin1");
  const grpc = headers["grpc-status"] ?? /grpc-status: ?(\d+)/.exec(text)?.[1];
  if (grpc !== undefined) return Code[Number(grpc)] ?? "OK";
  const name = /"code":"([a-z_]+)"/.exec(text)?.[1];
  if (name !== undefined) return name.replace(/(?:^|_)(.)/g, (_, letter: string) => letter.toUpperCase());
  return HTTP_CODES[status] ?? `HTTP ${status}`;
}
