import { expect, test } from "vitest";
import { parseAddresses } from "./addresses.ts";

test.each([
  ["db:50052", "db:50052", undefined],
  ["http://db:50052", "db:50052", false],
  ["HTTPS://[::1]:50052/", "[::1]:50052", true],
  ["http://db", "db:80", false],
  ["https://db", "db:443", true],
])("%s is the address %s", (given, address, isEncrypted) => {
  expect(parseAddresses([given], undefined)).toEqual({ addresses: [address], isEncrypted });
});

test.each<[string[], boolean | undefined, string]>([
  [[], undefined, "no addresses"],
  [["db"], undefined, "is not an address"],
  [["http://db:1/path"], undefined, "is not an address"],
  [["http://user@db:1"], undefined, "is not an address"],
  [["ftp://db:1"], undefined, "is not an address"],
  [["http://db:1"], true, "contradicts"],
  [["https://db:1"], false, "contradicts"],
  [["https://a:1", "http://b:1"], undefined, "contradicts"],
])("%j with tls %s is rejected", (given, tls, reason) => {
  expect(() => parseAddresses(given, tls)).toThrow(reason);
});
