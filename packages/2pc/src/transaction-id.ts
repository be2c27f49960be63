/**
 * Transaction ids. An id has three parts. `birth` is the start timestamp, the time at which the id was
 * created. `home` is the participant whose log decides the outcome. A random number distinguishes ids with
 * the same start timestamp and home. A participant discards old transactions by start timestamp: ids at or
 * below its expiry threshold are expired.
 *
 * Each id identifies one request. A client that resends an id must send the same request to the same
 * participants.
 */

/** A participant, such as a shard, has a log and votes. Its id is a non-negative integer. */
export type ParticipantId = number;

/** A timestamp in units of the caller's choice: a non-negative safe integer. Only the order matters here. */
export type Timestamp = number;

export interface TransactionId {
  /** The start timestamp, by the clock of the id's creator. It is compared only with expiry thresholds. */
  readonly birth: Timestamp;
  /** A random non-negative safe integer that distinguishes ids with the same start timestamp and home. */
  readonly random: number;
  /** The participant whose log decides. */
  readonly home: ParticipantId;
}

/** Formats the id as text. Equal ids yield equal texts. */
export function formatTransactionId({ birth, random, home }: TransactionId): string {
  return `${birth}.${random}.${home}`;
}

/**
 * Parses the id in `text`.
 *
 * @throws RangeError unless `text` is a result of `formatTransactionId`
 */
export function parseTransactionId(text: string): TransactionId {
  const [start, random, home] = text.split(".").map(Number);
  const id = { birth: start ?? Number.NaN, random: random ?? Number.NaN, home: home ?? Number.NaN };
  checkTransactionId(id);
  if (formatTransactionId(id) !== text) throw new RangeError(`This is not a transaction id: ${text}`);
  return id;
}

/** @throws RangeError if a part of the id is not a safe integer of 0 or more */
export function checkTransactionId(id: TransactionId): void {
  for (const part of [id.birth, id.random, id.home]) {
    if (!Number.isSafeInteger(part) || part < 0) {
      throw new RangeError(
        `A transaction id must consist of three safe integers of 0 or more, but is ${formatTransactionId(id)}`,
      );
    }
  }
}

/**
 * Compares ids by start timestamp, then random part, then home. Lists in this order do not depend on the
 * order of events.
 */
export function compareTransactionIds(a: TransactionId, b: TransactionId): number {
  return a.birth - b.birth || a.random - b.random || a.home - b.home;
}
