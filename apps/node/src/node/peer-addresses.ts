/**
 * The addresses at which this node tries to reach the others.
 *
 * The configuration and the directory of members may both be out of date: a cluster may move to new machines
 * while it is stopped, or a member may move while the configuration of the others stays the same. So both
 * addresses of a node are tried, the newer one first.
 */
export class PeerAddresses {
  readonly #configured: ReadonlyMap<number, string>;
  readonly #remembered: ReadonlyMap<number, string>;

  /** @param remembered the members as this node knew them when it was last stopped */
  constructor(configured: ReadonlyMap<number, string>, remembered: Readonly<Record<string, string>>) {
    this.#configured = configured;
    this.#remembered = new Map(Object.entries(remembered).map(([node, address]) => [Number(node), address]));
  }

  /** The addresses to use while the directory is not known yet. */
  atStart(): ReadonlyMap<number, readonly string[]> {
    return this.with(this.#remembered);
  }

  /**
   * @param members the addresses from the directory. One that differs from the remembered address has changed
   *   since this node stopped, so it is newer than the configuration.
   */
  with(members: ReadonlyMap<number, string>): ReadonlyMap<number, readonly string[]> {
    const nodes = new Set([...this.#configured.keys(), ...members.keys()]);
    return new Map([...nodes].map((node) => [node, this.#of(node, members.get(node))]));
  }

  #of(node: number, member: string | undefined): readonly string[] {
    const configured = this.#configured.get(node);
    const hasChanged = member !== this.#remembered.get(node);
    const all = hasChanged ? [member, configured] : [configured, member];
    return all.filter((address) => address !== undefined);
  }
}
