/** Names that releases have exported, and that new code should not use. */
export {
  /** @deprecated Use `bootstrapConfiguration`. */
  bootstrapConfiguration as foundingConfiguration,
} from "./driver/log-admin.ts";
export type {
  /** @deprecated Use `StagedCheckpoint`. */
  StagedCheckpoint as StagedImage,
} from "./log/acceptor-storage.ts";
export type {
  /** @deprecated Use `HeartbeatState`. */
  HeartbeatState as Standing,
} from "./message.ts";
