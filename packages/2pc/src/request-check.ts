/**
 * Checks a request before a participant appends it to its log, because every replica has to apply each record
 * of the log. If a checked request still violates an invariant (TP-6), a coordinator has a bug.
 */
import type { Request } from "./message.ts";
import {
  checkTransactionId,
  formatTransactionId,
  type ParticipantId,
  type Timestamp,
  type TransactionId,
} from "./transaction-id.ts";

/**
 * @throws RangeError if the id is malformed, if the participants are not in ascending order or lack home or
 *   `self`, or if the request is for home and `self` is another participant, or the other way round
 */
export function checkRequest(self: ParticipantId, request: Request<unknown, unknown, unknown>): void {
  const { id } = request;
  checkTransactionId(id);
  const atHome = id.home === self;
  switch (request.kind) {
    case "prepare":
      checkParticipants(id, request.participants);
      if (!request.participants.includes(self)) refuse(request, `${self} is not one of its participants`);
      if (atHome) refuse(request, "home votes last and commits without a prepare");
      return;
    case "commit":
      checkParticipants(id, request.participants);
      if (!atHome) refuse(request, `it is meant for home, but this is participant ${self}`);
      return;
    case "acknowledge":
      if (!atHome) refuse(request, `it is meant for home, but this is participant ${self}`);
      return;
    case "decide":
      if (atHome && request.outcome.kind === "expired") refuse(request, "home decides commit or abort");
      return;
    case "inquire":
      return;
  }
}

/** @throws RangeError if participants are not ascending integers of 0 or more that include home */
export function checkParticipants(id: TransactionId, participants: readonly ParticipantId[]): void {
  const ascending = participants.every((participant, index) => {
    const above = index === 0 ? -1 : participants[index - 1]!;
    return Number.isSafeInteger(participant) && participant > above;
  });
  if (ascending && participants.includes(id.home)) return;
  throw new RangeError(
    `Participants of ${formatTransactionId(id)} must be ascending integers that include its home, but are ${participants.join(", ")}`,
  );
}

/**
 * @throws RangeError if `threshold` is not a safe integer. With NaN, no id would ever expire.
 */
export function checkExpiry(threshold: Timestamp): void {
  if (!Number.isSafeInteger(threshold))
    throw new RangeError(`An expiry threshold must be a safe integer, but is ${threshold}`);
}

function refuse({ kind, id }: Request<unknown, unknown, unknown>, why: string): never {
  throw new RangeError(`Cannot ${kind} ${formatTransactionId(id)}: ${why}`);
}
