/** Converts the errors of a call to etcd to those of this package. */
import { Code, ConnectError } from "@connectrpc/connect";
import { EtcdError, type EtcdErrorCode } from "../errors.ts";

/** The etcd errors that indicate an expired or invalid auth token. */
const STALE_TOKEN = /invalid auth token|revision of auth store is old/;

/**
 * A wrong password, or a missing user when etcd requires one. Their status codes are those of invalid
 * requests.
 */
const NO_ACCESS = /authentication failed|user name is empty/;

export function hasStaleToken(reason: unknown): boolean {
  return STALE_TOKEN.test(ConnectError.from(reason).rawMessage);
}

/** @param address the member that was called */
export function fromConnectError(address: string, reason: unknown): EtcdError {
  if (reason instanceof EtcdError) return reason;
  const error = ConnectError.from(reason);
  const code = etcdCodeOf(error);
  const what = code === "KHONSU_ETCD_UNREACHABLE" ? "does not answer" : "refuses";
  return new EtcdError(code, `etcd at ${address} ${what}: ${error.rawMessage}`, reason);
}

function etcdCodeOf({ code, rawMessage }: ConnectError): EtcdErrorCode {
  // After this error the request may have been executed: the last request that fits is applied and also
  // rejected.
  if (rawMessage.includes("database space exceeded")) return "KHONSU_ETCD_NO_SPACE";
  if (NO_ACCESS.test(rawMessage)) return "KHONSU_ETCD_ACCESS_DENIED";
  switch (code) {
    case Code.Unauthenticated:
    case Code.PermissionDenied:
      return "KHONSU_ETCD_ACCESS_DENIED";
    case Code.InvalidArgument:
    case Code.Unimplemented:
      return "KHONSU_ETCD_REFUSED";
    // "authentication is not enabled", returned when a user is given but etcd requires none.
    case Code.FailedPrecondition:
      return "KHONSU_ETCD_REFUSED";
    default:
      return "KHONSU_ETCD_UNREACHABLE";
  }
}
