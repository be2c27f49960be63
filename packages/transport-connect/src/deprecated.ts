/**
 * What releases have exported from `@khonsu/transport-connect` and new code should not import from there.
 * Where options were renamed, a wrapper translates them.
 */
import type { Transport } from "@khonsu/cluster";
import * as current from "./internal.ts";

export {
  DEFAULT_REMOTE_PATIENCE,
  DEFAULT_REMOTE_TIMEOUTS,
  type RemotePatience,
  type RemoteTimeouts,
} from "./clients/remote-cluster.ts";
export {
  /** @deprecated Moved to `@khonsu/transport-connect/internal`. */
  type Authenticator,
  /** @deprecated Moved to `@khonsu/transport-connect/internal`. */
  allowAnybody,
  /** @deprecated Moved to `@khonsu/transport-connect/internal`. */
  type ClientRoutes,
  /** @deprecated Moved to `@khonsu/transport-connect/internal`. */
  type ClusterIntroduction,
  /** @deprecated Moved to `@khonsu/transport-connect/internal`. */
  type ClusterSecret,
  /** @deprecated Moved to `@khonsu/transport-connect/internal`. */
  type ConnectionInfo,
  /** @deprecated Moved to `@khonsu/transport-connect/internal`. */
  connectionKey,
  /** @deprecated Moved to `@khonsu/transport-connect/internal`. */
  connectionOf,
  /** @deprecated Moved to `@khonsu/transport-connect/internal`. */
  DEFAULT_SERVER_LIMITS,
  /** @deprecated Moved to `@khonsu/transport-connect/internal`. */
  type Description,
  /** @deprecated Moved to `@khonsu/transport-connect/internal`. */
  type Dropped,
  /** @deprecated Moved to `@khonsu/transport-connect/internal`. */
  EnvelopeEncoder,
  /** @deprecated Moved to `@khonsu/transport-connect/internal`. */
  HeldResponses,
  /** @deprecated Moved to `@khonsu/transport-connect/internal`. */
  HeldResponses as HeldAnswers,
  /** @deprecated Moved to `@khonsu/transport-connect/internal`. */
  type HeldResponsesOptions,
  /** @deprecated Moved to `@khonsu/transport-connect/internal`. */
  type HeldResponsesOptions as HeldAnswersOptions,
  /** @deprecated Moved to `@khonsu/transport-connect/internal`. */
  type IntroducedCluster,
  /** @deprecated Moved to `@khonsu/transport-connect/internal`. */
  keepOpenWhile,
  /** @deprecated Moved to `@khonsu/transport-connect/internal`. */
  type LargeResponses,
  /** @deprecated Moved to `@khonsu/transport-connect/internal`. */
  type LargeResponses as LargeAnswers,
  /** @deprecated Moved to `@khonsu/transport-connect/internal`. */
  type LinkState,
  /** @deprecated Moved to `@khonsu/transport-connect/internal`. */
  type NodeRequest,
  /** @deprecated Moved to `@khonsu/transport-connect/internal`. */
  type NodeResponse,
  /** @deprecated Moved to `@khonsu/transport-connect/internal`. */
  type PeerEvent,
  /** @deprecated Moved to `@khonsu/transport-connect/internal`. */
  type PeerIdentity,
  /** @deprecated Moved to `@khonsu/transport-connect/internal`. */
  type PeerStatus,
  /** @deprecated Moved to `@khonsu/transport-connect/internal`. */
  type Principal,
  /** @deprecated Moved to `@khonsu/transport-connect/internal`. */
  type ProtocolRange,
  /** @deprecated Moved to `@khonsu/transport-connect/internal`. */
  type ServerLimits,
  /** @deprecated Moved to `@khonsu/transport-connect/internal`. */
  SHARD_CHANNEL,
  /** @deprecated Moved to `@khonsu/transport-connect/internal`. */
  type StartMemory,
  /** @deprecated Moved to `@khonsu/transport-connect/internal`. */
  type StreamCall,
  /** @deprecated Moved to `@khonsu/transport-connect/internal`. */
  type StreamHandler,
  /** @deprecated Moved to `@khonsu/transport-connect/internal`. */
  type StreamRoutes,
  /** @deprecated Moved to `@khonsu/transport-connect/internal`. */
  serveShardRequest,
  /** @deprecated Moved to `@khonsu/transport-connect/internal`. */
  serveShardRequest as answerShard,
  /** @deprecated Moved to `@khonsu/transport-connect/internal`. */
  TokenFile,
  /** @deprecated Moved to `@khonsu/transport-connect/internal`. */
  type TokenFileOptions,
  /** @deprecated Moved to `@khonsu/transport-connect/internal`. */
  type Traffic,
  /** @deprecated Moved to `@khonsu/transport-connect/internal`. */
  toConnectError,
} from "./internal.ts";

/** The former name of each renamed option. */
const FORMER = {
  callBytesMax: "questionBytesMax",
  callBytesTotalMax: "questionBytesTotalMax",
  callTimeoutMs: "askTimeoutMs",
  callsTotalMax: "questionsTotalMax",
  clientCa: "clientAuthority",
  clientCaFile: "clientAuthorityFile",
  dialDelayMs: "courtesyMs",
  onCall: "onAsk",
  peerCa: "peerAuthority",
  peerCaFile: "peerAuthorityFile",
} as const;
/** `callsMax` had one name among the limits of peers, and another among those of clients. */
const OF_PEERS = { ...FORMER, callsMax: "asksMax" } as const;
const OF_CLIENTS = { ...FORMER, callsMax: "questionsMax" } as const;

type Names = Readonly<Record<string, string>>;
type Former<T, N extends Names = typeof FORMER> = { [K in keyof T as K extends keyof N ? N[K] : K]: T[K] };
type With<T, Changed> = Omit<T, keyof Changed> & Changed;

function toFormer<T extends object, N extends Names>(options: T, names: N): Former<T, N> {
  const entries = Object.entries(options).map(([name, value]) => [names[name] ?? name, value]);
  return Object.fromEntries(entries);
}

/** The original becomes the prototype, so that options that are an instance of a class keep their methods. */
function toCurrent<T>(options: object, names: Names): T {
  const former = options as Readonly<Record<string, unknown>>;
  const renamed = Object.entries(names).flatMap(([name, old]) =>
    old in former ? [[name, former[old]]] : [],
  );
  const others = Object.entries(former).filter(([name]) => !Object.values(names).includes(name));
  return Object.setPrototypeOf(Object.fromEntries([...others, ...renamed]), options);
}

function identityOf(tls: TlsIdentity): current.TlsIdentity {
  return toCurrent(tls, FORMER);
}

/** Also translates `tls` and `limits`. */
function optionsOf<T>(options: { tls?: object | undefined; limits?: object }, names: Names): T {
  const nested = (name: "tls" | "limits") => ({
    value: options[name] && toCurrent(options[name], names),
    enumerable: true,
  });
  return Object.defineProperties(toCurrent<T>(options, names), {
    tls: nested("tls"),
    limits: nested("limits"),
  });
}

/** @deprecated Moved to `@khonsu/transport-connect/internal`, with new names of options. @hidden */
export type TlsIdentity = Former<current.TlsIdentity>;
/** @deprecated Moved to `@khonsu/transport-connect/internal`, with new names of options. @hidden */
export type TlsFiles = Former<current.TlsFiles>;
/** @deprecated Moved to `@khonsu/transport-connect/internal`, with new names of options. @hidden */
export type PeerLimits = Former<current.PeerLimits, typeof OF_PEERS>;
/** @deprecated Moved to `@khonsu/transport-connect/internal`, with new names of options. @hidden */
export type ClientLimits = Former<current.ClientLimits, typeof OF_CLIENTS>;
/** @deprecated Moved to `@khonsu/transport-connect/internal`, with new names of options. @hidden */
export type ShardTransportOptions = Former<current.ShardTransportOptions>;
/** @deprecated Moved to `@khonsu/transport-connect/internal`, with new names of options. @hidden */
export type PeerNetworkOptions = With<
  Former<current.PeerNetworkOptions>,
  { readonly tls?: TlsIdentity | undefined; readonly limits?: Partial<PeerLimits> }
>;
/** @deprecated Moved to `@khonsu/transport-connect/internal`, with new names of options. @hidden */
export type ClientRoutesOptions = With<
  current.ClientRoutesOptions,
  { readonly limits?: Partial<ClientLimits> }
>;
/** @deprecated Moved to `@khonsu/transport-connect/internal`, with new names of options. @hidden */
export type IntroductionOptions = With<
  current.IntroductionOptions,
  { readonly tls?: TlsIdentity | undefined }
>;
/** @deprecated Moved to `@khonsu/transport-connect/internal`, with new names of options. @hidden */
export type ServerOptions = With<current.ServerOptions, { readonly tls?: TlsIdentity | undefined }>;
/** @deprecated Moved to `@khonsu/transport-connect/internal`, with new names of options. @hidden */
export type RunningServer = With<current.RunningServer, { renewTls(identity: TlsIdentity): void }>;

/** @deprecated Moved to `@khonsu/transport-connect/internal`, with new names of options. @hidden */
export const DEFAULT_PEER_LIMITS: PeerLimits = Object.freeze(toFormer(current.DEFAULT_PEER_LIMITS, OF_PEERS));
/** @deprecated Moved to `@khonsu/transport-connect/internal`, with new names of options. @hidden */
export const DEFAULT_CLIENT_LIMITS: Required<ClientLimits> = Object.freeze(
  toFormer(current.DEFAULT_CLIENT_LIMITS, OF_CLIENTS),
);

/** @deprecated Moved to `@khonsu/transport-connect/internal`, with new names of options. @hidden */
export class PeerNetwork extends current.PeerNetwork {
  constructor(options: PeerNetworkOptions) {
    super(optionsOf(options, OF_PEERS));
  }

  override renewTls(identity: TlsIdentity): void {
    super.renewTls(identityOf(identity));
  }

  ask(node: number, channel: string, body: Uint8Array, timeoutMs?: number): Promise<Uint8Array> {
    return this.call(node, channel, body, timeoutMs);
  }
}

/** @deprecated Moved to `@khonsu/transport-connect/internal`, with new names of options. @hidden */
export function shardTransport(
  network: Pick<PeerNetwork, "ask">,
  options: ShardTransportOptions = {},
): Transport {
  return current.shardTransport({ call: (...args) => network.ask(...args) }, toCurrent(options, FORMER));
}

/** @deprecated Moved to `@khonsu/transport-connect/internal`, with new names of options. @hidden */
export function clientRoutes(options: ClientRoutesOptions): current.ClientRoutes {
  return current.clientRoutes(optionsOf(options, OF_CLIENTS));
}

/** @deprecated Moved to `@khonsu/transport-connect/internal`, with new names of options. @hidden */
export async function startServer(options: ServerOptions): Promise<RunningServer> {
  const server = await current.startServer(optionsOf(options, FORMER));
  const renewTls = server.renewTls.bind(server);
  return Object.assign(server, { renewTls: (identity: TlsIdentity) => renewTls(identityOf(identity)) });
}

/** @deprecated Moved to `@khonsu/transport-connect/internal`, with new names of options. @hidden */
export function fetchIntroduction(options: IntroductionOptions): Promise<current.IntroducedCluster> {
  return current.fetchIntroduction(optionsOf(options, FORMER));
}

/** @deprecated Moved to `@khonsu/transport-connect/internal`, with new names of options. @hidden */
export const askIntroduction = fetchIntroduction;

/** @deprecated Moved to `@khonsu/transport-connect/internal`, with new names of options. @hidden */
export async function readTlsFiles(files: TlsFiles): Promise<TlsIdentity> {
  return toFormer(await current.readTlsFiles(toCurrent(files, FORMER)), FORMER);
}

/** @deprecated Moved to `@khonsu/transport-connect/internal`, with new names of options. @hidden */
export function expiriesOf(identity: TlsIdentity): ReadonlyMap<Exclude<keyof TlsIdentity, "key">, number> {
  const expiries = [...current.expiriesOf(identityOf(identity))];
  return new Map(expiries.map(([kind, end]) => [kind === "certificate" ? kind : FORMER[kind], end]));
}
