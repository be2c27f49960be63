/** Names that releases have exported, and that new code should not use. */
export type {
  /** @deprecated Use `EtcdOperation`. */
  EtcdOperation as Operation,
} from "./client/etcd.ts";
