/** The addresses that a client is given: `host:port`, or a URL whose scheme says whether to use TLS. */
import { TransportError } from "../errors.ts";

/** A name or an IP address, IPv6 in brackets, and a port. */
const ADDRESS = /^(\[[0-9a-fA-F:.]+\]|[^\s:/@?#[\]]+):\d{1,5}$/;
const ORIGIN = /^http(s?):\/\/([^/]+)\/?$/i;

export interface ParsedAddresses {
  /** As host:port. */
  readonly addresses: readonly string[];
  /** Undefined if neither a scheme nor the `tls` option decides it. */
  readonly isEncrypted: boolean | undefined;
}

export function isAddress(text: string): boolean {
  return ADDRESS.test(text);
}

/**
 * @param tls what the `tls` option says, if it is given
 * @throws TransportError `KHONSU_INVALID_OPTION`
 */
export function parseAddresses(given: readonly string[], tls: boolean | undefined): ParsedAddresses {
  if (given.length === 0) throw invalid("there are no addresses");
  let isEncrypted = tls;
  const addresses = given.map((text) => {
    const [, secure, host] = ORIGIN.exec(text) ?? [];
    const address = host === undefined ? text : isAddress(host) ? host : `${host}:${secure ? 443 : 80}`;
    const quoted = JSON.stringify(text);
    if (!isAddress(address))
      throw invalid(`${quoted} is not an address such as "10.0.0.1:50051" or "http://10.0.0.1:50051"`);
    if (host === undefined) return address;
    isEncrypted ??= secure !== "";
    if (isEncrypted !== (secure !== ""))
      throw invalid(`the scheme of ${quoted} contradicts the tls option or another address`);
    return address;
  });
  return { addresses, isEncrypted };
}

function invalid(why: string): TransportError {
  return new TransportError("KHONSU_INVALID_OPTION", `Cannot connect: ${why}`);
}
