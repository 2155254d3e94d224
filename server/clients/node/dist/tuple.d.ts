/** Text, bytes, or a signed integer of up to 64 bits. */
export type TuplePart = string | Uint8Array | number | bigint;
/**
 * A key made of parts, which sorts as its parts do. It is stored in the encoding of FoundationDB's
 * tuple layer, so it has the same bytes in every client.
 */
export declare class Tuple {
    #private;
    /** An integer is a number, or a bigint if a number cannot hold it. Bytes are a Buffer. */
    readonly parts: readonly TuplePart[];
    private constructor();
    static of(...parts: TuplePart[]): Tuple;
    /** The reverse of `pack`. Throws a RangeError if the bytes are not those of a tuple. */
    static unpack(bytes: Uint8Array): Tuple;
    pack(): Buffer;
    /** Returns the form that the `cairn` command prints and accepts: `("user", 7, 0x00ff)`. */
    toString(): string;
}
