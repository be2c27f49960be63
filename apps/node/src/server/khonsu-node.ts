/**
 * A node: it opens its parts in order and closes them in reverse order. The parts are the consensus log on
 * disk, the links to other nodes, the node's identity, and the port. The node takes part in its cluster as
 * soon as `open` has returned. It may learn its cluster later, because the initial nodes wait for one
 * another.
 */

import { join } from "node:path";
import type { AppStore } from "@khonsu/app";
import type { FollowLedKeys } from "@khonsu/app/internal";
import {
  ClusterMember,
  ClusterSession,
  type ClusterTransaction,
  type ClusterTransactionOptions,
  type ClusterTransactOptions,
  type ClusterWatch,
  type ClusterWatchOptions,
} from "@khonsu/cluster";
import { LedKeys, ReplicaComparison, SHARD_BYTES_DEFAULT, type ShardAccess } from "@khonsu/cluster/internal";
import { type LiveOptions, type LiveQuery, systemRuntime } from "@khonsu/core";
import { FreeSpace, makeDirectory } from "@khonsu/storage-level/internal";
import {
  type ClusterSecret,
  HeldResponses,
  type ProtocolRange,
  type RunningServer,
  SHARD_CHANNEL,
  serveShardRequest,
  shardTransport,
  startServer,
  type TlsIdentity,
  type TokenFile,
} from "@khonsu/transport-connect/internal";
import type { AppHost } from "../app/app-host.ts";
import { JobHealth } from "../app/job-health.ts";
import { flightAccess } from "../flight/flight-access.ts";
import { authenticatorOf, clientAccess, requestBytesMax, unsentBytesMax } from "../node/client-access.ts";
import { Closers } from "../node/closers.ts";
import { readSecret } from "../node/config/cluster-secret.ts";
import { NodeError } from "../node/config/errors.ts";
import { portOf, readIdentity } from "../node/config/parts.ts";
import { MEMORY_PERCENT_DEFAULT, type NodeConfig } from "../node/config/schema.ts";
import { seedsOf } from "../node/config/seeds.ts";
import { claimLogs } from "../node/consensus/claim-logs.ts";
import type { NodeConsensus } from "../node/consensus/node-consensus.ts";
import { describeNode, isReady, type StatusSources } from "../node/describe-node.ts";
import { ADMIN_PATH, adminRoute } from "../node/http/admin-route.ts";
import { APP_PATH, DATA_PATHS, type HttpRoute, httpRoutes, REPORT_PATHS } from "../node/http/http-routes.ts";
import { introductionTo } from "../node/introduction.ts";
import { createLogger } from "../node/logger.ts";
import { Telemetry } from "../node/metrics/telemetry.ts";
import type { NodeStatus } from "../node/node-status.ts";
import { bareHost, ownAddress } from "../node/own-address.ts";
import { PeerAddresses } from "../node/peer-addresses.ts";
import type { NodePlugin } from "../node/plugin.ts";
import { RecordFile } from "../node/record-file.ts";
import { ResourceGuard, withResourceGuard } from "../node/resource-guard.ts";
import type { RunningNode } from "../node/running-node.ts";
import { authenticatesPeers, checkExposure, checkTransport } from "../node/security/exposure.ts";
import { HostCheck } from "../node/security/host-check.ts";
import { rankOf } from "../node/security/request-rank.ts";
import { SecretReloader } from "../node/security/secret-reloader.ts";
import { TlsReloader } from "../node/security/tls-reloader.ts";
import { Visitors } from "../node/security/visitors.ts";
import { limited } from "../node/size-limit.ts";
import type { CreateTransport, NodeTransport } from "../node/transport/node-transport.ts";
import { VERSION } from "../node/version.ts";
import { dataRoute } from "../page/data/data-route.ts";
import { ClusterReporter, REPORT_CHANNEL } from "../report/cluster-reporter.ts";

/** The interval at which a waiting node checks whether it is ready, in milliseconds. */
const READY_POLL_MS = 20;
/** How long the status page waits for rows, in milliseconds. */
const PAGE_READ_MS = 10_000;
/** The channel between nodes for membership requests. */
const DIRECTORY_CHANNEL = "directory";
/** The channel between nodes for the digests by which replicas are compared. */
const DIGEST_CHANNEL = "digest";

export interface KhonsuNodeOptions extends Required<NodePlugin> {
  readonly isProcess: boolean;
  readonly onOwned: (() => Promise<void>) | undefined;
  readonly pages: readonly HttpRoute[];
  readonly peerProtocol: ProtocolRange | undefined;
}

/** The channel between nodes for calls. The number is that of the format of its messages. */
const APP_CHANNEL = "app.v1";
const DECODER = new TextDecoder();

export class KhonsuNode implements RunningNode {
  readonly #config: NodeConfig;
  readonly #isProcess: boolean;
  readonly #onOwned: (() => Promise<void>) | undefined;
  readonly #pages: readonly HttpRoute[];
  readonly #peerProtocol: ProtocolRange | undefined;
  readonly #createTransport: CreateTransport;
  readonly #closers = new Closers();
  readonly #telemetry: Telemetry;
  readonly #groups: NodeConsensus;
  readonly #reporter: ClusterReporter;
  readonly #held = new HeldResponses({ runtime: systemRuntime });
  /** The disk of the logs; undefined if they are elsewhere. */
  readonly #disk: FreeSpace | undefined;
  readonly #resources: ResourceGuard;
  readonly #startedAt = Date.now();
  #peers: NodeTransport | undefined;
  #secret: ClusterSecret | undefined;
  #tokens: TokenFile | undefined;
  #server: RunningServer | undefined;
  #member: ClusterMember | undefined;
  #comparison: ReplicaComparison | undefined;
  #app: AppHost | undefined;
  #jobHealth: JobHealth | undefined;
  /** The last reason why a replica could not be opened, by group. */
  readonly #openFailures = new Map<number, unknown>();
  /** The files that are reloaded, by what stays in use while they cannot be. */
  readonly #reloaded = new Map<string, { readonly problem: string | undefined }>();
  #session: ClusterSession | undefined;
  #address: string;
  #peerAddresses = new PeerAddresses(new Map(), {});
  #identity = { clusterId: "", incarnation: 0 };
  /** The reason why this node can never become a member. */
  #joinFailure: Error | undefined;
  #stopping: Promise<void> | undefined;
  /** A node that is stopping serves until its running actions have ended. */
  #isServing = true;

  constructor(config: NodeConfig, options: KhonsuNodeOptions) {
    const { isProcess, onOwned, pages, peerProtocol, consensus, transport } = options;
    this.#createTransport = transport;
    this.#config = config;
    this.#address = ownAddress(config).address;
    this.#isProcess = isProcess;
    this.#onOwned = onOwned;
    this.#pages = pages;
    this.#peerProtocol = peerProtocol;
    const { cluster, data, limits, log, node } = config;
    const { memoryPercent = MEMORY_PERCENT_DEFAULT } = limits;
    const logger = createLogger(log.level, { cluster, node });
    this.#telemetry = new Telemetry(node, logger, systemRuntime.now, () => this.status(), isProcess);
    this.#groups = consensus({
      config,
      log: logger,
      send: (to, group, message, options) => this.#peers?.send(to, group, message, options),
      onSync: (milliseconds) => this.#telemetry.onSync(milliseconds),
      onFenced: (group, error) => this.#telemetry.onFenced(group, error, this.#groups.isOutOfSpace),
    });
    this.#disk = this.#groups.isRemote === true ? undefined : new FreeSpace(data);
    this.#resources = new ResourceGuard({
      memoryPercent,
      disk: this.#disk,
      logsFull: () => this.#groups.fullBecause,
      now: systemRuntime.now,
    });
    this.#reporter = new ClusterReporter({
      status: () => this.status(),
      traffic: this.#telemetry.meter.traffic,
      functions: () => this.#telemetry.metrics.functions.digests(),
      machines: () => this.#member?.node.replicas.map(({ log }) => log.machine) ?? [],
      call: async (to, timeoutMs) => this.#peers!.call(to, REPORT_CHANNEL, new Uint8Array(), timeoutMs),
    });
  }

  get node(): number {
    return this.#config.node;
  }

  get address(): string {
    return this.#address;
  }

  /** The paths that the node serves, excluding additional pages. A test checks the access rules of each. */
  get paths(): readonly string[] {
    const own = [...REPORT_PATHS, ...DATA_PATHS, ADMIN_PATH, ...(this.#app ? [APP_PATH] : [])];
    return [...(this.#server?.paths ?? []), ...own];
  }

  /** Opens the parts and starts to take part in the cluster. */
  async open(): Promise<void> {
    const { data } = this.#config;
    await makeDirectory(data);
    await claimLogs(data, this.#groups.name);
    await this.#groups.start();
    this.#closers.defer(() => this.#groups.close());
    await this.#onOwned?.();
    const tls = await readIdentity(this.#config.tls);
    const secret = await readSecret(this.#config);
    await checkExposure(this.#config, secret);
    this.#secret = secret;
    this.#app = await this.#openApp();
    const peers = this.#openPeers(tls, secret);
    const member = await this.#openMember(peers);
    await this.#listen(tls, peers, member);
    if (tls !== undefined) this.#keepTls(tls, peers);
    this.#keepSecret(secret, peers);
    this.#peerAddresses = new PeerAddresses(seedsOf(this.#config), member.record.current.addresses);
    peers.setPeers(this.#peerAddresses.atStart());
    this.#join(member);
    this.#app?.start();
    this.#watchJobs();
    this.#telemetry.log.info({ address: this.address, version: VERSION }, "started");
  }

  async transact<R>(
    body: (tx: ClusterTransaction) => R | Promise<R>,
    options?: ClusterTransactOptions,
  ): Promise<R> {
    if (!this.#knowsCluster()) await this.#until(this.#knowsCluster);
    return this.#own().transact(body, options);
  }

  begin(options?: ClusterTransactionOptions): ClusterTransaction {
    return this.#own().begin(options);
  }

  watch(options?: ClusterWatchOptions): ClusterWatch {
    return this.#own().watch(options);
  }

  live<R>(body: (tx: ClusterTransaction) => R | Promise<R>, options?: LiveOptions): LiveQuery<R> {
    return this.#own().live(body, options);
  }

  session(): ClusterSession {
    return this.#newSession((shards) => shards);
  }

  #newSession(wrap: (shards: ShardAccess) => ShardAccess): ClusterSession {
    const { node, directory } = this.#running();
    if (directory.state === undefined) {
      throw new NodeError(
        "KHONSU_NODE_NOT_READY",
        `Cannot use node ${this.node}: it does not know its cluster yet (await ready())`,
      );
    }
    const { meter } = this.#telemetry;
    return new ClusterSession({
      shards: wrap(meter.shards(node.router)),
      coordinator: meter.coordinator(
        limited(withResourceGuard(node, this.#resources), this.#config.limits.messageBytes),
      ),
      clock: node.clock,
      runtime: systemRuntime,
      advisoryLocks: node.advisoryLocks,
      hasMemoryFor: (estimate) => this.#resources.hasMemoryFor(estimate),
    });
  }

  status(): NodeStatus {
    return describeNode(this.#statusSources());
  }

  #statusSources(): StatusSources {
    return {
      config: this.#config,
      address: this.address,
      startedAt: this.#startedAt,
      appVersion: this.#app?.version,
      telemetry: this.#telemetry,
      groups: this.#groups,
      member: this.#member,
      comparison: this.#comparison,
      openFailures: this.#openFailures,
      links: this.#peers?.status() ?? [],
      warnings: [
        ...[...this.#reloaded].flatMap(([what, { problem }]) =>
          problem === undefined ? [] : `it still uses the previous ${what}: ${problem}`,
        ),
        ...(this.#app?.warnings ?? []),
        ...(this.#jobHealth?.warnings ?? []),
      ],
      problems: [
        ...(this.#app?.problems ?? []),
        ...(this.#stopping === undefined ? [] : ["the node is stopping"]),
        ...(this.#joinFailure === undefined
          ? []
          : [`this node is not a member: ${this.#joinFailure.message}`]),
      ],
    };
  }

  readonly #isReady = (): boolean => isReady(this.#statusSources());

  ready(): Promise<void> {
    return this.#until(this.#isReady);
  }

  /**
   * Waits until `holds` returns true.
   * @throws the reason why this node cannot become a member; NodeError `KHONSU_NODE_STOPPED`,
   *   `KHONSU_APP_FAILED`
   */
  async #until(holds: () => boolean): Promise<void> {
    while (!holds()) {
      this.#running();
      if (this.#joinFailure !== undefined) throw this.#joinFailure;
      if (this.#app?.failure !== undefined) throw this.#app.failure;
      await new Promise<void>((resolve) => systemRuntime.schedule(READY_POLL_MS, resolve));
    }
  }

  stop({ force = false } = {}): Promise<void> {
    this.#stopping ??= this.#shutDown(force);
    return this.#stopping;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  async #shutDown(force: boolean): Promise<void> {
    const { log } = this.#telemetry;
    const halfMs = this.#config.timing.shutdownMs / 2;
    const deadline = systemRuntime.now() + this.#config.timing.shutdownMs;
    this.#jobHealth?.close();
    const actions = this.#app?.endJobs(force ? 0 : halfMs);
    if (actions !== undefined && !force) await actions;
    this.#isServing = false;
    // The batches in progress commit while this node still leads.
    if (this.#app !== undefined) await atMost(force ? 0 : halfMs, this.#app.close());
    if (!force && this.#member !== undefined) {
      log.info("stopping: leadership is handed over");
      await atMost(halfMs, this.#member.handOver());
      const groups = this.#member.record.current.replicas
        .map(({ group }) => group)
        .filter((group) => this.#groups.report(group)?.role === "leader");
      if (groups.length > 0)
        log.info({ groups }, "still the leader here: the remaining nodes will elect a new one");
    }
    const checkpoints = force ? undefined : this.#groups.checkpointBeforeClose?.();
    // An unfinished checkpoint only prolongs the next start, so it gets all the time that is left.
    const leftMs = Math.max(halfMs, deadline - systemRuntime.now());
    await Promise.all([this.#server?.stop(force ? 0 : halfMs), checkpoints && atMost(leftMs, checkpoints)]);
    await this.#closers.close();
    log.info("stopped");
  }

  /** Applies renewed certificates to the listener and to the links to other nodes. */
  #keepTls(identity: TlsIdentity, peers: NodeTransport): void {
    const onRenewed = (renewed: TlsIdentity): void => {
      this.#server?.renewTls(renewed);
      peers.renewTls?.(renewed);
    };
    const files = this.#config.tls!;
    const renewal = new TlsReloader({ files, identity, log: this.#telemetry.log, onRenewed });
    this.#reloaded.set("files of `tls`", renewal);
    this.#closers.defer(renewal.start());
  }

  /** Applies a changed cluster secret to the links to other nodes. */
  #keepSecret(secret: ClusterSecret | undefined, peers: NodeTransport): void {
    const config = this.#config;
    if (config.secretFile === undefined || config.secret !== undefined) return;
    const onRenewed = (renewed: ClusterSecret | undefined): void => {
      this.#secret = renewed;
      peers.renewSecret?.(renewed);
    };
    const renewal = new SecretReloader({ config, secret, log: this.#telemetry.log, onRenewed });
    this.#reloaded.set("cluster secret", renewal);
    this.#closers.defer(renewal.start());
  }

  /** @throws NodeError `KHONSU_NODE_STOPPED` */
  #running(): ClusterMember {
    if (this.#member !== undefined && this.#isServing) return this.#member;
    throw new NodeError(
      "KHONSU_NODE_STOPPED",
      `Cannot use node ${this.node}: it is stopped, or has not started`,
    );
  }

  readonly #knowsCluster = (): boolean => this.#running().directory.state !== undefined;

  /** The session that all transactions of this handle share. */
  #own(): ClusterSession {
    this.#running();
    this.#session ??= this.session();
    return this.#session;
  }

  async #openApp(): Promise<AppHost | undefined> {
    const config = this.#config;
    const { app: settings } = config;
    if (settings === undefined) return undefined;
    // A node without an app starts faster without these modules.
    const { AppHost } = await import("../app/app-host.ts");
    const isLinked = (node: number): boolean => this.#peers!.isLinked(node);
    const nodeOf = (key: string): number | undefined => {
      const { router } = this.#member!.node;
      return router.nodeFor(router.placement.shardOf(key), isLinked);
    };
    // A call may wait for its batch, run in it, run alone, and store its error.
    const send = async (to: number, body: string) =>
      DECODER.decode(await this.#peers!.call(to, APP_CHANNEL, Buffer.from(body), 4 * settings.timeoutMs));
    const forwarding = { self: this.node, runtime: systemRuntime, nodeOf, send };
    return AppHost.open({
      config,
      settings,
      storeWith: (wrap) => this.#appStore(wrap),
      telemetry: this.#telemetry,
      forwarding,
      followLedKeys: this.#followLedKeys,
      isProcess: this.#isProcess,
    });
  }

  readonly #followLedKeys: FollowLedKeys = (isWanted, onKey) =>
    new LedKeys(this.#member!.node, systemRuntime, isWanted, onKey);

  #watchJobs(): void {
    this.#jobHealth = new JobHealth({
      follow: this.#followLedKeys,
      read: (body) =>
        this.transact(body, { isolation: "repeatable-read", readOnly: true, timeout: PAGE_READ_MS }),
      app: () => this.#app?.jobSteps,
      runtime: systemRuntime,
      wallClock: Date.now,
      onCounts: (counts) => this.#telemetry.metrics.jobs.setCounts(counts),
    });
  }

  /** A session of its own, which begins once the node knows its cluster. */
  #appStore(wrap: (shards: ShardAccess) => ShardAccess): Required<AppStore> {
    let session: ClusterSession | undefined;
    const opened = (): ClusterSession => {
      this.#running();
      session ??= this.#newSession(wrap);
      return session;
    };
    return {
      transact: async (body, options) => {
        if (!this.#knowsCluster()) await this.#until(this.#knowsCluster);
        return opened().transact(body, options);
      },
      live: (body, options) => opened().live(body, options),
      shardOf: (key) => this.#member!.node.router.placement.shardOf(key),
    };
  }

  #openPeers(tls: TlsIdentity | undefined, secret: ClusterSecret | undefined): NodeTransport {
    const { node } = this.#config;
    const peers = this.#createTransport({
      config: this.#config,
      log: this.#telemetry.log,
      secret,
      tls,
      messageBytesMax: messageBytesMax(this.#config),
      clusterId: () => this.#identity.clusterId,
      onMessage: (_from, group, message) => this.#groups.receive?.(group, message),
      onCall: (from, channel, body) => this.#respond(from, channel, body),
      handshake: {
        identity: () => ({
          ...{ ...this.#identity, node, speaks: this.#peerProtocol },
          starts: this.#member?.record.current.starts,
        }),
        introduce: () => introductionTo(this.#config, this.#member?.directory.state, this.#tokens),
        onEvent: (event) => {
          this.#telemetry.onPeerEvent(event);
          if (event.kind === "disowned") this.#standAside(event.error);
        },
        memory: {
          get: (other) => this.#member?.record.current.seen?.[other],
          set: (other, start) => {
            this.#member?.record.remember(other, start).catch(this.#onRecordFailure);
          },
        },
      },
    });
    this.#peers = peers;
    // Once this node has stopped, its directory can be copied or deleted. Links write to node.json until they
    // close.
    this.#closers.defer(() => this.#member?.record.settled());
    this.#closers.defer(() => peers.close());
    this.#closers.defer(() => this.#held.close());
    checkTransport(this.#config, peers);
    return peers;
  }

  async #respond(from: number, channel: string, body: Uint8Array): Promise<Uint8Array> {
    if (channel === REPORT_CHANNEL) return this.#reporter.respond();
    const member = this.#running();
    switch (channel) {
      case SHARD_CHANNEL:
        return serveShardRequest((shard, request) => member.node.serve(shard, request), body, {
          held: this.#held,
          messageBytesMax: messageBytesMax(this.#config),
        });
      case APP_CHANNEL:
        return Buffer.from((await this.#app?.respondToPeer(DECODER.decode(body))) ?? "");
      case DIGEST_CHANNEL:
        return this.#comparison!.serve(body);
      case DIRECTORY_CHANNEL:
        return member.serveMember(from, body);
      default:
        throw new RangeError(`There is no channel ${JSON.stringify(channel)}`);
    }
  }

  async #openMember(peers: NodeTransport): Promise<ClusterMember> {
    const { data, bootstrap, node, placement, retention, weight, zone } = this.#config;
    const { log } = this.#telemetry;
    const { delimiter, replicas, shardBytes = SHARD_BYTES_DEFAULT, shards } = placement;
    const seeds = seedsOf(this.#config);
    const member = await ClusterMember.open({
      self: { node, address: this.address, zone, weight },
      bootstrap: bootstrap?.map((initialMember) => initialMember.node),
      seeds: [...seeds.keys()],
      layout: { shardCount: shards, delimiter, replicas },
      store: new RecordFile(join(data, "node.json")),
      askNode: (to, request) => peers.call(to, DIRECTORY_CHANNEL, request),
      onAddresses: (addresses) => peers.setPeers(this.#peerAddresses.with(addresses)),
      onCluster: (clusterId, incarnation) => {
        this.#identity = { clusterId, incarnation };
      },
      openConsensus: (group, application, how) => this.#groups.open(group, application, how),
      dropConsensus: (group, isEnded = false) => this.#groups.drop(group, isEnded),
      onProblem: (group, err) => {
        this.#openFailures.set(group, err);
        log.error({ group, err }, "a replica could not be opened or deleted yet");
      },
      onMigrationStalled: (migration) => log.error(migration, "a key migration makes no progress"),
      onMigrationProblem: (shard, err) =>
        log.warn({ shard, err }, "keys could not move to another shard yet"),
      shardBytesMax: shardBytes === 0 ? undefined : shardBytes,
      cooldownMs: placement.cooldownMs,
      cpuTimeMs,
      transport: shardTransport(peers),
      runtime: systemRuntime,
      wallClock: Date.now,
      retention,
      uploads: {
        // A client's request also has a frame, and a limit that is 64 KiB lower.
        pieceBytesMax: this.#config.limits.messageBytes - 65 * 1024,
        refusal: (addedBytes, totalBytes) => this.#resources.uploadRefusal(addedBytes, totalBytes),
      },
      hasMemoryFor: (estimate) => this.#resources.hasMemoryFor(estimate),
      measureShortage: (addedBytes) => this.#resources.shortage(addedBytes),
      logRecovery: {
        isDue: () => this.#groups.isOutOfSpace === true && this.#disk?.shortage() === undefined,
        run: async () => {
          await this.#groups.reopen?.();
          log.info("the disk has room again, and the replicas restart");
        },
      },
    });
    await member.record.countStart(Math.floor(systemRuntime.random() * 2 ** 32), Date.now());
    // Set before this node listens, so that no link is made without the check of its disk.
    this.#identity = member.record.current.cluster ?? this.#identity;
    this.#closers.defer(() => member.close());
    this.#member = member;
    this.#compareReplicas(member, peers);
    return member;
  }

  #compareReplicas({ node }: ClusterMember, peers: NodeTransport): void {
    const { log } = this.#telemetry;
    const comparison = new ReplicaComparison({
      self: this.node,
      node,
      runtime: systemRuntime,
      call: (to, request, timeoutMs) => peers.call(to, DIGEST_CHANNEL, request, timeoutMs),
      onMismatch: ({ node: peer, range, shard, timestamp }) =>
        log.error(
          { shard, peer, from: range.low, to: range.high, timestamp },
          "REPLICAS DIFFER in their contents",
        ),
      onProblem: (shard, err) => log.error({ shard, err }, "the replicas of a shard could not be compared"),
    });
    this.#comparison = comparison;
    this.#closers.defer(() => comparison.close());
  }

  async #listen(tls: TlsIdentity | undefined, peers: NodeTransport, member: ClusterMember): Promise<void> {
    const { limits, listen } = this.#config;
    const { log, metrics } = this.#telemetry;
    const authenticator = authenticatorOf(this.#config, log, this.#closers);
    this.#tokens = authenticator;
    if (authenticator !== undefined) this.#reloaded.set("tokens", authenticator);
    const clients = clientAccess(
      this.#config,
      member,
      this.#telemetry,
      this.#isReady,
      authenticator,
      this.#resources,
    );
    const hasVisitors = this.#app !== undefined && authenticator === undefined;
    const visitors = hasVisitors ? new Visitors(this.#config) : undefined;
    const access = { authenticator, needsCertificate: tls?.clientCa !== undefined, visitors };
    const flights = flightAccess({
      session: () => this.session(),
      access,
      messageBytes: limits.messageBytes,
      bytesTotalMax: requestBytesMax(this.#config),
      sqlMemoryPercent: limits.sqlMemoryPercent,
      defer: (close) => this.#closers.defer(close),
      onFailure: (what, err) => log.error({ what, err }, "a Flight call failed unexpectedly"),
    });
    const app = this.#app?.routes(access);
    const http = httpRoutes({
      status: () => this.status(),
      isReady: this.#isReady,
      report: () => this.#reporter.report(),
      metrics,
      pages: this.#pages,
      data: dataRoute({
        read: (body) => this.#own().transact(body, { readOnly: true, timeout: PAGE_READ_MS }),
        appLog: () => this.#app?.log,
      }),
      admin: adminRoute(member, access),
      app: app?.http,
      audience: this.#config.pages,
      access,
    });
    this.#server = await startServer({
      host: bareHost(listen.host),
      port: portOf(this.#config),
      tls,
      limits: {
        messageBytesMax: limits.messageBytes,
        connectionsMax: limits.connections,
        unsentBytesMax: unsentBytesMax(this.#config),
      },
      routes: (router, streams) => {
        peers.routes?.(router, streams);
        clients(router, streams);
        flights(streams);
        app?.addSocket(streams);
      },
      http,
      rankOf: (request) => rankOf(request, access),
      screen: new HostCheck({
        config: this.#config,
        access,
        authenticatesPeers: () => authenticatesPeers(this.#config, this.#secret),
        log,
        now: systemRuntime.now,
      }).screen,
      onFailure: (what, err) => log.warn({ what, err }, "a request could not be answered"),
    });
    await peers.listen?.(bareHost(listen.host), this.#server.port);
    const { address, problem } = ownAddress(this.#config, this.#server.port);
    this.#address = address;
    if (problem !== undefined) log.warn({ address, listens: listen.host }, problem);
  }

  readonly #onRecordFailure = (err: unknown): void => {
    this.#telemetry.log.error({ err }, "node.json could not be written");
  };

  /**
   * Stops participating, because this node runs on a copy of its directory. Its votes could replace those
   * that the copy lacks.
   */
  #standAside(error: Error): void {
    if (this.#joinFailure !== undefined || this.#stopping !== undefined) return;
    this.#joinFailure = error;
    this.#telemetry.log.fatal({ err: error }, "THIS NODE STANDS ASIDE: its data directory is a copy");
    void this.#peers?.close();
    void this.#member?.close();
  }

  /**
   * Joins the cluster, or rejoins it. A permanent rejection is logged and reported to all waiting callers.
   */
  #join(member: ClusterMember): void {
    const { log } = this.#telemetry;
    member.join(this.address).then(
      () => this.#joinFailure ?? log.info(this.#identity, "this node is a member of its cluster"),
      (error: unknown) => {
        this.#joinFailure = error instanceof Error ? error : new Error(String(error));
        log.fatal({ err: error }, "THIS NODE IS NOT A MEMBER, and will not become one");
      },
    );
  }
}

/** The maximum size of a message between nodes, in bytes. */
function messageBytesMax({ limits }: NodeConfig): number {
  return 2 * limits.messageBytes;
}

/** Waits for `work` for at most `milliseconds`, and leaves no timer behind. */
async function atMost(milliseconds: number, work: Promise<void>): Promise<void> {
  let cancel = (): void => {};
  const isLate = new Promise<void>((resolve) => {
    cancel = systemRuntime.schedule(milliseconds, resolve);
  });
  await Promise.race([work, isLate]).finally(() => cancel());
}

function cpuTimeMs(): number {
  const { system, user } = process.cpuUsage();
  return (system + user) / 1000;
}
