/** The standard health service of gRPC, for load balancers and probes. It needs no token. */
import { create } from "@bufbuild/protobuf";
import { Code, ConnectError, type ConnectRouter } from "@connectrpc/connect";
import type { Runtime } from "@khonsu/core";
import { pauseUnlessAborted } from "@khonsu/core/internal";
import {
  Health,
  type HealthCheckResponse,
  HealthCheckResponseSchema,
  HealthCheckResponse_ServingStatus as Status,
} from "../../gen/grpc/health/v1/health_pb.ts";

export interface HealthOptions {
  /** The names of services with a health status. The empty name means the node. */
  readonly services: readonly string[];
  readonly isServing: () => boolean;
  readonly runtime: Runtime;
  /** The maximum number of concurrent Watch streams. */
  readonly streamsMax: number;
}

/** How soon a Watch stream reports a change, in milliseconds. */
const LOOK_MS = 500;

/** A request holds only the name of a service, and any client may send one. */
const REQUEST_BYTES_MAX = 16 * 1024;

export function registerHealth(router: ConnectRouter, options: HealthOptions): void {
  const { services, isServing, runtime, streamsMax } = options;
  const known = new Set(["", ...services]);
  let streams = 0;
  const statusOf = (service: string): Status => {
    if (!known.has(service)) return Status.SERVICE_UNKNOWN;
    return isServing() ? Status.SERVING : Status.NOT_SERVING;
  };
  async function* watch(service: string, signal: AbortSignal): AsyncGenerator<HealthCheckResponse> {
    if (streams >= streamsMax)
      throw new ConnectError("too many health watches are open", Code.ResourceExhausted);
    streams++;
    try {
      for (
        let last: Status | undefined;
        !signal.aborted;
        await pauseUnlessAborted(runtime, LOOK_MS, signal)
      ) {
        const status = statusOf(service);
        if (status !== last) yield create(HealthCheckResponseSchema, { status });
        last = status;
      }
      if (ConnectError.from(signal.reason).code === Code.DeadlineExceeded) throw signal.reason;
    } finally {
      streams--;
    }
  }
  router.service(
    Health,
    {
      check: ({ service }) => {
        const status = statusOf(service);
        if (status === Status.SERVICE_UNKNOWN)
          throw new ConnectError(`there is no service ${service}`, Code.NotFound);
        return create(HealthCheckResponseSchema, { status });
      },
      watch: ({ service }, { signal }) => watch(service, signal),
    },
    { readMaxBytes: REQUEST_BYTES_MAX },
  );
}
