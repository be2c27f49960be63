/** A client whose nodes the test plays. */
import { VirtualRuntime } from "../../testkit/src/simulator/cluster/virtual-runtime.ts";
import { Prng } from "../../testkit/src/simulator/prng.ts";
import type { TokenSource } from "../src/client.ts";
import { AppClient } from "../src/connection/app-client.ts";
import type { AppSocket } from "../src/connection/link.ts";

export class FakeSocket extends EventTarget {
  binaryType = "";
  readonly items: string[] = [];
  readonly url: string;
  isClosed = false;

  constructor(url: string) {
    super();
    this.url = url;
    queueMicrotask(() => this.dispatchEvent(new Event("open")));
  }

  send(message: string): void {
    this.items.push(...message.split("\n"));
  }

  close(): void {
    this.isClosed = true;
  }

  /** Sends the items as one message. */
  say(...items: string[]): void {
    this.dispatchEvent(new MessageEvent("message", { data: Buffer.from(items.join("\n")) }));
  }

  /** Responds to the last item of a kind. */
  respond(to: "call" | "watch", kind: string, reply: string): void {
    this.say(`${kind} ${this.items.findLast((item) => item.startsWith(to))!.split(" ")[1]} ${reply}`);
  }

  /** The names of the functions in the items of a kind. */
  names(kind: "call" | "watch"): string[] {
    return this.items
      .filter((item) => item.startsWith(kind))
      .map((item) => item.split(" ")[kind === "call" ? 3 : 2]!);
  }
}

export function fakeNodes(token?: TokenSource, addresses = ["http://a", "http://b"], timeoutMs = 30_000) {
  const runtime = new VirtualRuntime(new Prng(1));
  const sockets: FakeSocket[] = [];
  const webSocket = (url: string) => sockets[sockets.push(new FakeSocket(url)) - 1] as unknown as AppSocket;
  const client = new AppClient({ addresses, runtime, timeoutMs, token, wallClock: () => 0, webSocket });
  return { client, runtime, sockets };
}

/** Only a node would check its signature. */
export function tokenOf(sub: string, serial: number): string {
  return `header.${btoa(JSON.stringify({ sub }))}.${serial}`;
}
