/** Lets the example start beside other servers. */
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";

/** The preferred port, or any free one if that is 0 or taken. */
export async function freePort(preferred: number): Promise<number> {
  const probe = createServer();
  await once(probe.listen(preferred, "127.0.0.1"), "listening").catch(() =>
    once(probe.listen(0, "127.0.0.1"), "listening"),
  );
  const { port } = probe.address() as AddressInfo;
  await once(probe.close(), "close");
  return port;
}
