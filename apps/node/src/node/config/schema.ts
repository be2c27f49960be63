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
} from "@khonsu/cluster";
import { z } from "zod";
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
      "Who keeps the logs of the shards: the nodes themselves, or an etcd. Fixed for the life of a cluster.",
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
    .describe("etcd: what all keys of the cluster begin with. Clusters may share it."),
  user: z.string().min(1).optional().describe("etcd: the user, if etcd asks for one."),
  passwordFile: path.optional().describe("etcd: the file with that user's password."),
  tls: z
    .strictObject({
      authority: path
        .optional()
        .describe("PEM file: whose certificates the members of etcd show. Default: those that Node trusts."),
      certificate: path.optional().describe("PEM file: the certificate of this node, if etcd asks for one."),
      key: path.optional().describe("PEM file: its private key."),
    })
    .optional()
    .describe("etcd: for members that speak TLS."),
  leaseSeconds: z
    .int()
    .min(2)
    .max(3600)
    .default(3)
    .describe("etcd: how long a node that falls silent keeps the lead of its shards, in seconds."),
  historyMs: z
    .int()
    .min(0)
    .max(2 ** 31 - 1)
    .default(60_000)
    .describe(
      "etcd: how long it keeps what its keys were before, in milliseconds, for everybody who uses it. 0: somebody else compacts it.",
    ),
});

const initialMember = z.strictObject({ node: nodeId, address }).describe("A founding member.");

const tls = z
  .strictObject({
    certificate: path.describe("PEM file: the certificate, with those between it and its authority."),
    key: path.describe("PEM file: its private key."),
    peerAuthority: path
      .optional()
      .describe(
        "PEM file: whose certificates other nodes must show (mutual TLS). Without it or a secret anybody who reaches the port can speak as a node.",
      ),
    clientAuthority: path
      .optional()
      .describe(
        "PEM file: whose certificates clients must show, beside a token where there are tokens. Another authority than that of the nodes, which it needs.",
      ),
  })
  .describe(
    "For clients and for other nodes. Without it the port speaks as it is, to everybody who reaches it.",
  );

// Programs may make a whole `NodeConfig`, so a setting that came after the first release is optional there,
// and has its default here.
export const MEMORY_PERCENT_DEFAULT = 85;
export const SQL_MEMORY_PERCENT_DEFAULT = 25;

export const configSchema = z
  .strictObject({
    $schema: z.string().optional().describe("For editors; not looked at."),
    node: nodeId.describe("The number of this node, unique in the cluster and for life."),
    cluster: z
      .string()
      .regex(
        /^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$/,
        "expected up to 63 letters, digits, dots, dashes, underscores",
      )
      .describe("The name of the cluster, for people: it is in the log and in the status."),
    data: path.describe("The directory of everything that is durable; relative to the configuration file."),
    found: z
      .array(initialMember)
      .min(1)
      .max(64)
      .optional()
      .describe(
        "All founding members, this node included, the same list on each of them. Its addresses are read at each start, the rest only for an empty disk.",
      ),
    join: z
      .array(
        z.string().regex(/^\d{1,7}@(\[[0-9a-fA-F:.]+\]|[^\s:[\]/]+):\d{1,5}$/, 'expected "node@host:port"'),
      )
      .min(1)
      .max(64)
      .optional()
      .describe(
        'Members of a cluster that this node is to join, instead of founding one, as "node@host:port", such as "1@10.0.0.1:50052".',
      ),
    listen: z
      .strictObject({
        host: z.string().min(1).default("127.0.0.1").describe("The interface to listen on."),
        port: z
          .int()
          .min(0)
          .max(65_535)
          .optional()
          .describe("Default: that of this node in `found`, or else 50051 + node. 0: any that is free."),
      })
      .prefault({}),
    advertise: address
      .optional()
      .describe(
        "Where others reach this node. Default: as `found` has it, or else listen.host and the port that it listens on. Set it for 0.0.0.0 and `::`.",
      ),
    zone: zone
      .optional()
      .describe("Replicas of a shard are put into different zones, as far as there are enough."),
    weight: weight.default(1).describe("The share of replicas of this node, relative to others."),
    placement: z
      .strictObject({
        shards: z
          .int()
          .min(1)
          .max(SHARDS_MAX)
          .default(SHARDS_DEFAULT)
          .describe("How many shards a new cluster begins with. `khonsu shards` divides and merges them."),
        shardBytes: z
          .int()
          .min(0)
          .max(2 ** 50)
          .optional()
          .meta({ default: SHARD_BYTES_DEFAULT })
          .describe(
            "A shard with more bytes than this is divided. 0: none is divided or merged by itself. `khonsu shards limit` and `auto` come before it.",
          ),
        restMs: z
          .int()
          .min(1000)
          .max(86_400_000)
          .optional()
          .meta({ default: COOLDOWN_MS_DEFAULT })
          .describe("The time without a shift before one begins by itself, in milliseconds."),
        replicas: z
          .int()
          .min(1)
          .max(REPLICAS_MAX)
          .default(REPLICAS_DEFAULT)
          .describe("Replicas of each shard, as far as there are nodes."),
        delimiter: z
          .string()
          .refine((text) => text.length === 1 && text <= "\x7f", "expected one ASCII character")
          .optional()
          .describe(
            "Only what comes before it in a key is hashed, so that a scan within stays in one shard. Fixed when the cluster is founded.",
          ),
      })
      .prefault({}),
    tls: tls.optional(),
    secret: z
      .string()
      .refine(isSecret, SECRET_FORM)
      .optional()
      .describe(
        "The secret of the cluster, which nodes prove to each other. Best given as the variable. Several, with commas, while it is replaced.",
      ),
    secretFile: path
      .optional()
      .describe("The file with that secret, where `secret` is not set; read again when it changes."),
    tokens: path
      .optional()
      .describe(
        "JSON file of the bearer tokens of clients that are let in; read again when it changes. Without it everybody is.",
      ),
    pages: z
      .enum(["everybody", "clients", "nobody"])
      .default("everybody")
      .describe(
        "Who may see `/`, `/status.json`, `/cluster.json` and `/metrics`: everybody; those that are let in as clients; or nobody, and they are not served.",
      ),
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
            "The largest message of a client or a peer, and with it the largest single row, in bytes.",
          ),
        requestsInFlight: z
          .int()
          .min(1)
          .max(1_000_000)
          .default(1024)
          .describe("Requests of one client that are not answered yet."),
        connections: z.int().min(1).max(1_000_000).default(4096).describe("Connections at a time."),
        peerQueueBytes: z
          .int()
          .min(MIB)
          .max(1024 * MIB)
          .default(64 * MIB)
          .describe("Bytes that wait for one peer."),
        memoryPercent: z
          .int()
          .min(1)
          .max(100)
          .optional()
          .meta({ default: MEMORY_PERCENT_DEFAULT })
          .describe("The share of its memory above which the node takes no more data, in percent."),
        sqlMemoryPercent: z
          .int()
          .min(1)
          .max(100)
          .optional()
          .meta({ default: SQL_MEMORY_PERCENT_DEFAULT })
          .describe("The share of its memory that SQL may use if the data leaves that much, in percent."),
      })
      .prefault({}),
    retention: z
      .strictObject({
        snapshotMs: milliseconds.default(60_000).describe("How old a snapshot may be, in milliseconds."),
        snapshotMaxMs: milliseconds
          .default(3_600_000)
          .describe(
            "How old one may be that a transaction goes on reading at, such as a backup, in milliseconds. So long may old versions be kept.",
          ),
        outcomeMs: milliseconds
          .default(120_000)
          .describe("How long outcomes are kept by transaction id, in milliseconds."),
      })
      .prefault({}),
    consensus: consensus.prefault({}),
    checkpoints: z
      .strictObject({
        entries: z
          .int()
          .min(1)
          .max(10_000_000)
          .default(65_536)
          .describe("Entries after which a shard makes a checkpoint."),
        bytes: z
          .int()
          .min(1024)
          .max(4096 * MIB)
          .default(64 * MIB)
          .describe("Bytes of entries after which it makes one."),
        retainEntries: z
          .int()
          .min(0)
          .max(10_000_000)
          .default(8192)
          .describe("Entries kept at most for replicas that lag a little."),
      })
      .prefault({}),
    timing: z
      .strictObject({
        tickMs: z
          .int()
          .min(1)
          .max(1000)
          .default(50)
          .describe("The unit of time of consensus, in milliseconds."),
        electionTicks: z
          .int()
          .min(4)
          .max(1000)
          .default(10)
          .describe("Ticks without a leader before another is looked for."),
        shutdownMs: milliseconds
          .default(10_000)
          .describe("How long handing over and draining may take when the node stops."),
      })
      .prefault({}),
    log: z
      .strictObject({
        level: z.enum(["trace", "debug", "info", "warn", "error", "fatal", "silent"]).default("info"),
      })
      .prefault({}),
  })
  .describe("Configuration of a Khonsu node.");

/** The configuration as a file or a caller of `startNode` gives it. */
export type NodeConfigInput = z.input<typeof configSchema>;
/** The configuration with all defaults filled in. */
export type NodeConfig = z.output<typeof configSchema>;
