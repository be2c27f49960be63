/**
 * A client of etcd's v3 API over gRPC. It uses one member at a time and fails over to the next when that one
 * does not respond. It never retries a call, because only the caller knows whether that is safe.
 */

import { create } from "@bufbuild/protobuf";
import { type CallOptions, ConnectError } from "@connectrpc/connect";
import { EtcdError } from "../errors.ts";
import type { RangeResponse, ResponseHeader, TxnResponse, WatchRequest } from "../gen/etcdserverpb/rpc_pb.ts";
import {
  Event_EventType,
  WatchCreateRequest_FilterType,
  WatchRequestSchema,
} from "../gen/etcdserverpb/rpc_pb.ts";
import { fromConnectError, hasStaleToken } from "./client-error.ts";
import { Endpoint, type EtcdTls } from "./endpoint.ts";
import type { Change, Etcd, EtcdSpace, Range, Txn, WatchedRange } from "./etcd.ts";

export interface EtcdClientOptions {
  /** The members, as "host:port" or as URLs. */
  readonly endpoints: readonly string[];
  /** For members that use TLS. */
  readonly tls?: EtcdTls | undefined;
  readonly user?: string | undefined;
  readonly password?: string | undefined;
  /** The call timeout in milliseconds. Default 2,000. */
  readonly callMs?: number | undefined;
}

const CALL_MS = 2000;
/** The metrics are large, so the quota is read from them only once per this many space checks. */
const QUOTA_EVERY = 60;

export class EtcdClient implements Etcd {
  readonly #endpoints: readonly Endpoint[];
  readonly #options: EtcdClientOptions;
  /** The index of the endpoint in use. */
  #current = 0;
  /** The user's auth token, or the pending request for it. */
  #token: Promise<string> | undefined = undefined;
  /** The id of the etcd cluster that responded first. */
  #cluster: bigint | undefined = undefined;
  #quota: Promise<number | undefined> | undefined = undefined;
  #spaceCalls = 0;
  #isClosed = false;

  /** @throws EtcdError `KHONSU_INVALID_OPTION` */
  constructor(options: EtcdClientOptions) {
    const { endpoints, tls } = options;
    if (endpoints.length === 0)
      throw new EtcdError("KHONSU_INVALID_OPTION", "Cannot use etcd: `endpoints` is empty");
    this.#options = options;
    this.#endpoints = endpoints.map((endpoint) => new Endpoint(endpoint, tls));
  }

  range(request: Range): Promise<RangeResponse> {
    return this.#call(({ kv }, options) => kv.range(request, options));
  }

  txn(request: Txn): Promise<TxnResponse> {
    return this.#call(({ kv }, options) => kv.txn(request, options));
  }

  async compact(revision: bigint): Promise<void> {
    await this.#call(({ kv }, options) => kv.compact({ revision }, options));
  }

  async grantLease(seconds: number): Promise<bigint> {
    const { ID } = await this.#call(({ lease }, options) =>
      lease.leaseGrant({ TTL: BigInt(seconds) }, options),
    );
    return ID;
  }

  async keepAlive(id: bigint): Promise<number> {
    return this.#call(async ({ lease }, options) => {
      const request = (async function* () {
        yield { ID: id };
      })();
      for await (const { TTL } of lease.leaseKeepAlive(request, options)) return Number(TTL);
      return 0;
    });
  }

  async revokeLease(id: bigint): Promise<void> {
    await this.#call(({ lease }, options) => lease.leaseRevoke({ ID: id }, options));
  }

  async space(): Promise<EtcdSpace> {
    const status = await this.#call(({ maintenance }, options) => maintenance.status({}, options));
    if (status.dbSizeQuota <= 0n && this.#spaceCalls++ % QUOTA_EVERY === 0)
      this.#quota = this.#endpoint.quota(this.#options.callMs ?? CALL_MS);
    return {
      bytes: Number(status.dbSize),
      usedBytes: Number(status.dbSizeInUse || status.dbSize),
      quotaBytes: status.dbSizeQuota > 0n ? Number(status.dbSizeQuota) : await this.#quota,
      isFull: status.errors.some((error) => error.includes("NOSPACE")),
    };
  }

  async *watch(
    ranges: readonly WatchedRange[],
    signal: AbortSignal,
  ): AsyncGenerator<readonly Change[], void, undefined> {
    const endpoint = this.#endpoint;
    const ended = new AbortController();
    const headers = await this.#headers(endpoint);
    // A member that has lost its quorum ends the watch, so that the client can fail over.
    headers.set("hasleader", "true");
    const responses = endpoint.watch.watch(requests(ranges, ended.signal), {
      headers,
      signal: AbortSignal.any([signal, ended.signal]),
    });
    let created = 0;
    try {
      for await (const { canceled, created: isNew, events, header } of responses) {
        this.#check(endpoint, header);
        if (canceled) return;
        if (isNew && ++created === ranges.length) yield [];
        if (events.length === 0) continue;
        yield events.map(({ kv, type }) => ({ kv: kv!, isDeleted: type === Event_EventType.DELETE }));
      }
    } catch (reason) {
      if (signal.aborted) return;
      throw this.#failed(endpoint, reason);
    } finally {
      ended.abort();
    }
  }

  close(): void {
    this.#isClosed = true;
    for (const endpoint of this.#endpoints) endpoint.disconnect("the client is closed");
  }

  get #endpoint(): Endpoint {
    return this.#endpoints[this.#current]!;
  }

  async #call<R extends { readonly header?: ResponseHeader | undefined } | object | number>(
    call: (endpoint: Endpoint, options: CallOptions) => Promise<R>,
  ): Promise<R> {
    if (this.#isClosed) throw new EtcdError("KHONSU_ETCD_UNREACHABLE", "The etcd client is closed");
    const endpoint = this.#endpoint;
    const { callMs = CALL_MS } = this.#options;
    for (let isAgain = false; ; isAgain = true) {
      try {
        const response = await call(endpoint, {
          timeoutMs: callMs,
          headers: await this.#headers(endpoint),
        });
        if (typeof response === "object" && "header" in response) this.#check(endpoint, response.header);
        return response;
      } catch (reason) {
        // etcd checks the token before anything else, so the request had no effect.
        if (isAgain || this.#token === undefined || !hasStaleToken(reason))
          throw this.#failed(endpoint, reason);
        this.#token = undefined;
      }
    }
  }

  /** Fails over to the next endpoint, unless another call has done so, and returns the error to throw. */
  #failed(endpoint: Endpoint, reason: unknown): EtcdError {
    const error = fromConnectError(endpoint.address, reason);
    const isLost = error.code === "KHONSU_ETCD_UNREACHABLE" || error.code === "KHONSU_ETCD_MISMATCH";
    if (isLost && endpoint === this.#endpoint && !this.#isClosed) {
      this.#current = (this.#current + 1) % this.#endpoints.length;
      // Watches on the old connection end too, and restart at the next endpoint.
      endpoint.disconnect(ConnectError.from(reason).rawMessage);
    }
    return error;
  }

  /**
   * ET-10: checks that all endpoints belong to one etcd cluster. A log spread over two clusters would fork.
   *
   * @throws EtcdError `KHONSU_ETCD_MISMATCH`
   */
  #check({ address }: Endpoint, header: ResponseHeader | undefined): void {
    if (header === undefined) return;
    this.#cluster ??= header.clusterId;
    if (header.clusterId === this.#cluster) return;
    throw new EtcdError(
      "KHONSU_ETCD_MISMATCH",
      `The endpoint ${address} belongs to another etcd cluster than the endpoints used before`,
    );
  }

  async #headers(endpoint: Endpoint): Promise<Headers> {
    const { callMs = CALL_MS, password = "", user } = this.#options;
    if (user === undefined) return new Headers();
    this.#token ??= endpoint.auth
      .authenticate({ name: user, password }, { timeoutMs: callMs })
      .then(({ token }) => token);
    const token = this.#token;
    try {
      return new Headers({ token: await token });
    } catch (reason) {
      if (this.#token === token) this.#token = undefined;
      throw reason;
    }
  }
}

/** Requests one watch per range and keeps the stream open until `signal` is aborted. */
async function* requests(ranges: readonly WatchedRange[], signal: AbortSignal): AsyncGenerator<WatchRequest> {
  for (const { end, key, withDeletions } of ranges) {
    const filters = withDeletions ? [] : [WatchCreateRequest_FilterType.NODELETE];
    const value = { key, rangeEnd: end, filters, fragment: true };
    yield create(WatchRequestSchema, { requestUnion: { case: "createRequest", value } });
  }
  await new Promise<void>((resolve) => signal.addEventListener("abort", () => resolve(), { once: true }));
}
