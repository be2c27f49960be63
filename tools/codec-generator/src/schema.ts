/** Reads the options of proto/khonsu/codec.proto, and decides which shape each message has as an object. */
import {
  type DescField,
  type DescMessage,
  type DescOneof,
  type FileRegistry,
  getOption,
  type Message,
  toJson,
} from "@bufbuild/protobuf";

export interface FieldOptions {
  readonly as?: "TEXT" | "KEY" | "BOUND" | "TIMESTAMP";
  readonly absent?: "UNDEFINED" | "OMITTED";
  readonly required?: boolean;
  readonly nonEmpty?: boolean;
  readonly ascending?: boolean;
  readonly ascendingBy?: string;
  readonly kind?: string;
  readonly property?: string;
  readonly large?: boolean;
  readonly foreign?: boolean;
}

export type Hook = "CHECKED" | "MAPPED" | "MANUAL";

export class Schema {
  readonly #registry: FileRegistry;
  /** The fields that have each message as their type. */
  readonly #uses: ReadonlyMap<DescMessage | undefined, readonly DescField[]>;

  constructor(registry: FileRegistry) {
    this.#registry = registry;
    const fields = [...registry].flatMap((each) => (each.kind === "message" ? each.fields : []));
    this.#uses = Map.groupBy(fields, ({ message }) => message);
  }

  optionsOf(field: DescField): FieldOptions {
    const extension = this.#registry.getExtension("khonsu.codec")!;
    return toJson(
      extension.message!,
      getOption(field as never, extension as never) as Message,
    ) as FieldOptions;
  }

  hookOf(message: DescMessage): Hook | undefined {
    const extension = this.#registry.getExtension("khonsu.hook")!;
    const number = getOption(message as never, extension as never) as number;
    return number === 0 ? undefined : (extension.enum!.value[number]!.name as Hook);
  }

  /** In the order of their numbers, in which they are written. */
  fieldsOf({ fields }: DescMessage | DescOneof): DescField[] {
    return fields.filter((field) => !this.optionsOf(field).foreign).sort((a, b) => a.number - b.number);
  }

  /** The `oneof` of a message that has nothing else. Such a message is a union of its cases. */
  unionOf({ members }: DescMessage): DescOneof | undefined {
    return members.length === 1 && members[0]!.kind === "oneof" ? members[0] : undefined;
  }

  /** The property that holds the value of a case. Undefined: the fields of its message are beside `kind`. */
  propertyOf(field: DescField): string | undefined {
    return this.optionsOf(field).property ?? (field.message === undefined ? field.localName : undefined);
  }

  /** The values of `kind` that select a case: those of its message, if that is a union itself. */
  kindsOf(field: DescField): string[] {
    const union = this.propertyOf(field) === undefined ? this.unionOf(field.message!) : undefined;
    if (union !== undefined) return this.fieldsOf(union).flatMap((each) => this.kindsOf(each));
    return [this.optionsOf(field).kind ?? field.localName];
  }

  /** The `kind` of a message that is only used as that case. Its codec sets it, which saves a copy. */
  ownKindOf(message: DescMessage): string | undefined {
    const kinds = (this.#uses.get(message) ?? []).flatMap((field) =>
      field.oneof !== undefined && this.propertyOf(field) === undefined ? this.kindsOf(field) : [undefined],
    );
    return new Set(kinds).size === 1 ? kinds[0] : undefined;
  }
}
