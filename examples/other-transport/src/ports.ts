/** Finds ports for nodes on this machine, for the program and its tests. */
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { PORT_OFFSET } from "./tcp-transport.ts";

/** Ports that are free at this moment, together with the port that the transport takes above each. */
export async function freePorts(count: number): Promise<number[]> {
  await using held = new AsyncDisposableStack();
  const hold = async (port: number): Promise<number> => {
    const server = createServer().listen(port, "127.0.0.1");
    await once(server, "listening");
    return (held.use(server).address() as AddressInfo).port;
  };
  const ports: number[] = [];
  while (ports.length < count) {
    const port = await hold(0);
    if (await hold(port + PORT_OFFSET).catch(() => false)) ports.push(port);
  }
  return ports;
}
