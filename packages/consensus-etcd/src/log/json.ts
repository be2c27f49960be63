/** The records of a group are JSON, so that operators can read them with `etcdctl get`. */
import { EtcdError } from "../errors.ts";

const encoder = new TextEncoder();
const decoder = new TextDecoder();

export function encodeJson(value: object): Uint8Array {
  return encoder.encode(JSON.stringify(value));
}

/** @throws EtcdError `KHONSU_LOG_DIVERGED` if another program has written the record */
export function decodeJson<T>(what: string, bytes: Uint8Array): T {
  try {
    return JSON.parse(decoder.decode(bytes)) as T;
  } catch (cause) {
    throw new EtcdError(
      "KHONSU_LOG_DIVERGED",
      `The record of a group's ${what} in etcd is not valid JSON`,
      cause,
    );
  }
}
