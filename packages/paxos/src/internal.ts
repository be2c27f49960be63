/** `@khonsu/paxos/internal`: what only the packages of Khonsu use. It may change in any release. */
export { maxBallot, sameBallot } from "./ballot.ts";
export { invariant } from "./errors.ts";
export { chainAfter, crc32c, entryChecksum, type UnsealedEntry } from "./log/checksum.ts";
export {
  acceptQuorumSize,
  consecutiveQuorumsMeet,
  isAcceptQuorum,
  isPrepareQuorum,
  prepareQuorumSize,
  quorumsMeet,
} from "./membership/quorum.ts";
export { compareReplicas } from "./replica-id.ts";
