/**
 * The schema of a node's configuration file: every field with its unit, default and limits.
 * `khonsu.config.schema.json` is generated from it, and docs/settings.md explains the settings.
 */
import {
  COOLDOWN_MS_DEFAULT,
  REPLICAS_DEFAULT,
  REPLICAS_MAX,
  SHARD_BYTES_DEFAULT,
  SHARDS_DEFAULT,
  SHARDS_MAX,
} from "@khonsu/cluster/internal";
import { z } from "zod";
import { appSettings, userSettings } from "./app-settings.ts";
import { isSecret, SECRET_FORM } from "./cluster-secret.ts";

const NODE_MAX = 2 ** 20 - 1;
const MIB = 2 ** 20;

const address = z
  .string()
  .regex(/^(\[[0-9a-fA-F:.]+\]|[^\s:[\]/]+):\d{1,5}$/, 'expected "host:port", such as "10.0.0.1:50052"')
  .refine((text) => Number(text.slice(text.lastIndexOf(":") + 1)) <= 65_535, "the port is above 65535");
const nodeId = z.int().min(1).max(NODE_MAX);
const path = z.string().min(1);
const zone = z.string().min(1).max(256);
const weight = z.number().positive().max(1000);
const milliseconds = z
  .int()
  .min(1)
  .max(2 ** 31 - 1);

const etcdEndpoint = z
  .string()
  .regex(
    /^(https?:\/\/)?(\[[0-9a-fA-F:.]+\]|[^\s:[\]/]+):\d{1,5}\/?$/,
    'expected "host:port", such as "10.0.0.7:2379"',
  );

const consensus = z.strictObject({
  kind: z
    .enum(["paxos", "etcd"])
    .default("paxos")
    .describe(
      "Where the shards' logs are stored: on the nodes themselves, or in etcd. Fixed for the life of a cluster.",
    ),
  endpoints: z
    .array(etcdEndpoint)
    .min(1)
    .max(64)
    .optional()
    .describe('etcd: its members, as "host:port" or as URLs.'),
  prefix: z
    .string()
    .min(1)
    .max(256)
    .default("khonsu")
    .describe("etcd: the prefix of all keys of the cluster. Clusters may share it."),
  user: z.string().min(1).optional().describe("etcd: the user name, if etcd requires authentication."),
  passwordFile: path.optional().describe("etcd: the file with that user's password."),
  tls: z
    .strictObject({
      ca: path
        .optional()
        .describe("CA certificate (PEM) used to verify the etcd members. Default: the CAs that Node trusts."),
      certificate: path.optional().describe("Client certificate (PEM) of this node, if etcd requires one."),
      key: path.optional().describe("PEM file: its private key."),
    })
    .optional()
    .describe("etcd: settings for members that use TLS."),
  leaseSeconds: z
    .int()
    .min(2)
    .max(3600)
    .default(3)
    .describe("etcd: how long an unresponsive node remains the leader of its shards, in seconds."),
  historyMs: z
    .int()
    .min(0)
    .max(2 ** 31 - 1)
    .default(60_000)
    .describe(
      "etcd: how long etcd retains old revisions, in milliseconds. This affects all its users. 0: something else compacts etcd.",
    ),
});

const initialMember = z.strictObject({ node: nodeId, address }).describe("A bootstrap member.");

const tls = z
  .strictObject({
    certificate: path.describe("PEM file: the certificate, followed by any intermediate certificates."),
    key: path.describe("PEM file: its private key."),
    peerCa: path
      .optional()
      .describe(
        "CA certificate (PEM) used to verify other nodes (mutual TLS). Beyond loopback, this or a secret is required.",
      ),
    clientCa: path
      .optional()
      .describe(
        "CA certificate (PEM) used to verify clients, in addition to any token. Requires peerCa, and must be a different CA.",
      ),
  })
  .describe("TLS for clients and for other nodes. Without TLS, traffic is unencrypted.");

// Programs may build a complete `NodeConfig`, so a setting that was added after the first release is optional
// there, and has its default here.
export const MEMORY_PERCENT_DEFAULT = 85;
export const SQL_MEMORY_PERCENT_DEFAULT = 25;

export const configSchema = z
  .strictObject({
    $schema: z.string().optional().describe("For editors; not looked at."),
    node: nodeId.describe("The number of this node. It is unique in the cluster and never changes."),
    cluster: z
      .string()
      .regex(
        /^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$/,
        "expected up to 63 letters, digits, dots, dashes, underscores",
      )
      .describe("A display name for the cluster, shown in the log and in the status."),
    data: path.describe("The directory for all durable data, relative to the configuration file."),
    bootstrap: z
      .array(initialMember)
      .min(1)
      .max(64)
      .optional()
      .describe(
        "The initial members that bootstrap the cluster, including this node; the same list on each of them. The addresses are read at each start, the rest only with an empty data directory.",
      ),
    join: z
      .array(
        z.string().regex(/^\d{1,7}@(\[[0-9a-fA-F:.]+\]|[^\s:[\]/]+):\d{1,5}$/, 'expected "node@host:port"'),
      )
      .min(1)
      .max(64)
      .optional()
      .describe(
        'Members of a cluster that this node is to join, instead of bootstrapping one, as "node@host:port", such as "1@10.0.0.1:50052".',
      ),
    listen: z
      .strictObject({
        host: z.string().min(1).default("127.0.0.1").describe("The interface to listen on."),
        port: z
          .int()
          .min(0)
          .max(65_535)
          .optional()
          .describe("Default: this node's port in `bootstrap`, or else 50051 + node. 0: any free port."),
      })
      .prefault({}),
    advertise: address
      .optional()
      .describe(
        "The address at which others reach this node. Default: its address in `bootstrap`, or else listen.host and the port that it listens on. Set it when listening on 0.0.0.0 or `::`.",
      ),
    zone: zone
      .optional()
      .describe("The replicas of a shard are placed in different zones, if there are enough zones."),
    weight: weight.default(1).describe("This node's share of the replicas, relative to other nodes."),
    placement: z
      .strictObject({
        shards: z
          .int()
          .min(1)
          .max(SHARDS_MAX)
          .default(SHARDS_DEFAULT)
          .describe("The initial number of shards of a new cluster. `khonsu shards` splits and merges them."),
        shardBytes: z
          .int()
          .min(0)
          .max(2 ** 50)
          .optional()
          .meta({ default: SHARD_BYTES_DEFAULT })
          .describe(
            "A shard larger than this many bytes is split. 0 disables automatic splits and merges. `khonsu shards limit` and `auto` override this setting.",
          ),
        cooldownMs: z
          .int()
          .min(1000)
          .max(86_400_000)
          .optional()
          .meta({ default: COOLDOWN_MS_DEFAULT })
          .describe("The cooldown after a key migration before an automatic one may start, in milliseconds."),
        replicas: z
          .int()
          .min(1)
          .max(REPLICAS_MAX)
          .default(REPLICAS_DEFAULT)
          .describe("The number of replicas per shard, if there are enough nodes."),
        delimiter: z
          .string()
          .refine((text) => text.length === 1 && text <= "\x7f", "expected one ASCII character")
          .optional()
          .describe(
            "Only the part of a key before this separator is hashed, so that a scan within that prefix stays in one shard. Fixed when the cluster is bootstrapped.",
          ),
      })
      .prefault({}),
    tls: tls.optional(),
    secret: z
      .string()
      .refine(isSecret, SECRET_FORM)
      .optional()
      .describe(
        "The cluster secret, with which nodes authenticate each other. Best set through the environment variable. During a rotation, list several, separated by commas.",
      ),
    secretFile: path
      .optional()
      .describe("A file with the cluster secret, used if `secret` is not set. Reloaded when it changes."),
    tokens: path
      .optional()
      .describe(
        "A JSON file with the bearer tokens of authorized clients. Reloaded when it changes. Beyond loopback, this or tls.clientCa is required.",
      ),
    open: z
      .boolean()
      .optional()
      .meta({ default: false })
      .describe(
        "Lets the node listen beyond loopback although it does not authenticate clients, or other nodes. Anyone who reaches its port can then read and change all data.",
      ),
    pages: z
      .enum(["public", "clients", "nobody"])
      .default("clients")
      .describe(
        "Access to `/`, `/status.json`, `/cluster.json` and `/metrics`: public, only for authenticated clients, or disabled.",
      ),
    app: appSettings.optional(),
    users: userSettings.optional(),
    browserOrigins: z
      .array(z.string().min(1))
      .max(256)
      .default([])
      .describe(
        'Origins of pages in browsers that may call this node, such as "https://app.example", or "*".',
      ),
    allowedHosts: z
      .array(
        z
          .string()
          .regex(/^(\*|(\*\.)?[\w.-]+(:\d{1,5})?)$/, 'expected a host name, such as "db.example.com"'),
      )
      .max(256)
      .optional()
      .describe(
        'Further host names under which clients reach this node, such as "db.example.com", "*.example.com" or "*".',
      ),
    limits: z
      .strictObject({
        messageBytes: z
          .int()
          .min(MIB)
          .max(64 * MIB)
          .default(8 * MIB)
          .describe(
            "The maximum size of a message from a client or a peer, and thus of a single row, in bytes.",
          ),
        requestsInFlight: z
          .int()
          .min(1)
          .max(1_000_000)
          .default(1024)
          .describe("The maximum number of outstanding requests per client."),
        connections: z
          .int()
          .min(1)
          .max(1_000_000)
          .default(4096)
          .describe("Connections at a time. A quarter, up to 128, is reserved for clients and other nodes."),
        peerQueueBytes: z
          .int()
          .min(MIB)
          .max(1024 * MIB)
          .default(64 * MIB)
          .describe("The maximum number of bytes queued for one peer."),
        memoryPercent: z
          .int()
          .min(1)
          .max(100)
          .optional()
          .meta({ default: MEMORY_PERCENT_DEFAULT })
          .describe("The memory use, in percent, above which the node rejects new data."),
        sqlMemoryPercent: z
          .int()
          .min(1)
          .max(100)
          .optional()
          .meta({ default: SQL_MEMORY_PERCENT_DEFAULT })
          .describe(
            "The percentage of the node's memory that SQL may use, if the data leaves that much free.",
          ),
      })
      .prefault({}),
    retention: z
      .strictObject({
        snapshotMs: milliseconds.default(60_000).describe("The maximum age of a snapshot, in milliseconds."),
        snapshotMaxMs: milliseconds
          .default(3_600_000)
          .describe(
            "The maximum age of a snapshot that a transaction is still reading, such as a backup, in milliseconds. Old versions may be retained this long.",
          ),
        outcomeMs: milliseconds
          .default(120_000)
          .describe("How long outcomes are kept by transaction id, in milliseconds."),
      })
      .prefault({}),
    consensus: consensus.prefault({}),
    plugin: path
      .optional()
      .describe(
        "A JavaScript or TypeScript module that exports another consensus, another transport between nodes, or both.",
      ),
    checkpoints: z
      .strictObject({
        entries: z
          .int()
          .min(1)
          .max(10_000_000)
          .default(65_536)
          .describe("The number of log entries after which a shard writes a checkpoint."),
        bytes: z
          .int()
          .min(1024)
          .max(4096 * MIB)
          .default(64 * MIB)
          .describe("The total size of log entries, in bytes, after which a shard writes a checkpoint."),
        retainEntries: z
          .int()
          .min(0)
          .max(10_000_000)
          .default(8192)
          .describe("The maximum number of log entries retained for replicas that lag slightly."),
      })
      .prefault({}),
    timing: z
      .strictObject({
        tickMs: z
          .int()
          .min(1)
          .max(1000)
          .default(50)
          .describe("The length of a consensus tick, in milliseconds."),
        electionTicks: z
          .int()
          .min(4)
          .max(1000)
          .default(10)
          .describe("The number of ticks without a leader before an election starts."),
        shutdownMs: milliseconds
          .default(10_000)
          .describe(
            "The time allowed for transferring leadership, draining requests and writing checkpoints when the node stops.",
          ),
      })
      .prefault({}),
    log: z
      .strictObject({
        level: z.enum(["trace", "debug", "info", "warn", "error", "fatal", "silent"]).default("info"),
      })
      .prefault({}),
  })
  .describe("Configuration of a Khonsu node.");

/** The configuration as a file or a caller of `startNode` provides it. */
export type NodeConfigInput = z.input<typeof configSchema>;
/** The configuration with all defaults filled in. */
export type NodeConfig = z.output<typeof configSchema>;
