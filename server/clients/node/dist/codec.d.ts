export declare function serialize(type: string, message: object): Buffer;
export declare function parse<M>(type: string, data: Buffer): M;
