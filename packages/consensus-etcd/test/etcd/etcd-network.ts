/**
 * The network between nodes and etcd: a TCP proxy on the loopback interface for each member. It can cut all
 * connections, or stall and later deliver everything it held back.
 */
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";

export class EtcdNetwork {
  /** The addresses that nodes use instead of the members' own. */
  readonly endpoints: readonly string[];
  readonly #servers: readonly Server[];
  readonly #sockets: Set<Socket>;
  #isSilent = false;

  private constructor(servers: readonly Server[], sockets: Set<Socket>) {
    this.#servers = servers;
    this.#sockets = sockets;
    this.endpoints = servers.map((server) => `127.0.0.1:${(server.address() as AddressInfo).port}`);
    for (const server of servers)
      server.on("connection", () => {
        if (this.#isSilent) this.silence();
      });
  }

  /** @param members their addresses, as provided by `EtcdProcesses` */
  static async open(members: readonly string[]): Promise<EtcdNetwork> {
    const sockets = new Set<Socket>();
    const servers = members.map((member) => {
      const [host, port] = member.split(":");
      return createServer((near) => join(near, connect(Number(port), host), sockets));
    });
    for (const server of servers) await once(server.listen(0, "127.0.0.1"), "listening");
    return new EtcdNetwork(servers, sockets);
  }

  /** Closes all connections, including their calls and watches. Nodes can reconnect immediately. */
  cut(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  /** Buffers the data that both sides send, also on new connections, until `speak` delivers it. */
  silence(): void {
    this.#isSilent = true;
    for (const socket of this.#sockets) socket.pause();
  }

  speak(): void {
    this.#isSilent = false;
    for (const socket of this.#sockets) socket.resume();
  }

  close(): void {
    for (const server of this.#servers) server.close();
    this.cut();
  }
}

/** Forwards data between two sockets, and closes both when either closes. */
function join(near: Socket, far: Socket, sockets: Set<Socket>): void {
  for (const [socket, other] of [
    [near, far],
    [far, near],
  ] as const) {
    sockets.add(socket);
    socket.setNoDelay(true);
    socket.on("data", (bytes) => other.write(bytes));
    socket.on("error", () => {});
    socket.on("close", () => {
      sockets.delete(socket);
      other.destroy();
    });
  }
}
