/** `@khonsu/paxos/internal`: what only the packages of Khonsu use. It may change in any release. */

export { compareBallots, formatBallot, ZERO_BALLOT } from "./ballot.ts";
export { bootstrapConfiguration } from "./driver/log-admin.ts";
export { crc32c, entryChecksum, isIntact } from "./log/checksum.ts";
export { withoutCommand } from "./log/omitted-command.ts";
export { slot } from "./log/slot.ts";
export type { MessageKind, MessageOf } from "./message.ts";
export { formatReplica } from "./replica-id.ts";
