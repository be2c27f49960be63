/**
 * The codec of Arrow values is many times the size of the rest of a client, and most pages never use it. A
 * client therefore loads it with its first Arrow value. A process that runs an app has it from the start.
 */
import { systemRuntime } from "@khonsu/core/platform";
import { CallError } from "../errors.ts";

type Codec = typeof import("./codec.ts");

/** A download that takes longer continues, but no longer holds up other calls and results. */
const WAIT_MAX_MS = 30_000;

let codec: Codec | undefined;
let loading: Promise<void> | undefined;
let failure: unknown;

/** An Arrow value has met a client without the codec. */
export class CodecMissing extends CallError {}

export function provideCodec(loaded: Codec): void {
  codec = loaded;
}

export function hasCodec(): boolean {
  return codec !== undefined;
}

/** Resolves when the wait is over, which does not mean that the codec is there. A failed load is repeated. */
export function loadCodec(): Promise<void> {
  loading ??= new Promise((resolve) => {
    const cancel = systemRuntime.schedule(WAIT_MAX_MS, resolve);
    const onFailure = (error: unknown): void => {
      failure = error;
      loading = undefined;
    };
    void import("./codec.ts").then(provideCodec, onFailure).then(cancel).then(resolve);
  });
  return loading;
}

/** @throws CodecMissing `KHONSU_UNAVAILABLE` */
export function encoder(): Codec {
  return codec ?? missing("KHONSU_UNAVAILABLE", "send");
}

/** @throws CodecMissing `KHONSU_IN_DOUBT`, since any other code says that a mutation was not applied */
export function decoder(): Codec {
  return codec ?? missing("KHONSU_IN_DOUBT", "read");
}

function missing(code: CallError["code"], action: string): never {
  const message = `Cannot ${action} an Arrow value: the code for it could not be loaded`;
  throw new CodecMissing(code, message, undefined, failure);
}
