/** A server that knows one user and one token. */
import { Code, ConnectError } from "@connectrpc/connect";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { Authenticate } from "../src/index.ts";
import { all } from "./flight-data.ts";
import { MemoryFlights, type ServedFlight, serveFlight } from "./serve-flight.ts";

const authenticate: Authenticate = (credentials) =>
  credentials?.token === "t0ken" || credentials?.password === "secret" ? "t0ken" : undefined;

let served: ServedFlight;
beforeAll(async () => {
  served = await serveFlight({ source: new MemoryFlights(), authenticate });
});
afterAll(() => served.close());

async function* none(): AsyncGenerator<never> {}

const header = (authorization: string) => ({ headers: { authorization } });

test("a name and a password are exchanged for a token, without a message", async () => {
  let given: string | null = null;
  const options = {
    ...header("Basic cmVhZGVyOnNlY3JldA"),
    onHeader: (headers: Headers) => {
      given = headers.get("authorization");
    },
  };
  await all(served.client.handshake(none(), options));
  expect(given).toBe("Bearer t0ken");
  await all(served.client.listFlights({}, header(given!)));
});

test.each([{}, header("Bearer wrong"), header("Basic cmVhZGVyOndyb25n")])(
  "a client with %j is rejected",
  async (options) => {
    const { client } = served;
    for (const responses of [
      client.listFlights({}, options),
      client.doGet({}, options),
      client.handshake(none(), options),
    ]) {
      const error = await all<unknown>(responses).catch(ConnectError.from);
      expect(error).toMatchObject({
        code: Code.Unauthenticated,
        rawMessage: expect.stringContaining("KHONSU_UNAUTHENTICATED"),
      });
    }
  },
);
