import type { Long } from './long';
export interface ErrorInfo {
    reason: string;
}
export type DescribeRequest = object;
export interface DescribeResponse {
    header: ResponseHeader | null;
    shards: ShardDescription[];
    limits: Limits | null;
    capabilities: string[];
}
export interface GetRequest {
    key: Buffer;
    consistency: number;
    seen: Seen[];
    maxStalenessMillis: number;
}
export interface GetResponse {
    header: ResponseHeader | null;
    value: Value | null;
}
export interface MultiGetRequest {
    keys: Buffer[];
    consistency: number;
    seen: Seen[];
    maxStalenessMillis: number;
}
export interface MultiGetResponse {
    header: ResponseHeader | null;
    values: OptionalValue[];
    seen: Seen[];
}
export interface ExistsRequest {
    key: Buffer;
    consistency: number;
    seen: Seen[];
    maxStalenessMillis: number;
}
export interface ExistsResponse {
    header: ResponseHeader | null;
    exists: boolean;
    lockWaiters: number;
}
export interface PageRequest {
    range: KeyRange | null;
    reverse: boolean;
    limit: number;
    consistency: number;
    after: Buffer;
    seen: Seen[];
    maxStalenessMillis: number;
    keysOnly: boolean;
}
export interface PageResponse {
    header: ResponseHeader | null;
    entries: Entry[];
    rest: KeyRange | null;
    read: Seen | null;
}
export interface ScanRequest {
    range: KeyRange | null;
    reverse: boolean;
    limit: Long;
    consistency: number;
    after: Buffer;
    shards: number[];
    seen: Seen[];
    maxStalenessMillis: number;
    partial: boolean;
    moment: Long;
}
export interface ScanResponse {
    header: ResponseHeader | null;
    entries: Entry[];
    rest: KeyRange | null;
    read: Seen | null;
    expiresMillis: Long[];
}
export interface KeysRequest {
    range: KeyRange | null;
    reverse: boolean;
    limit: Long;
    consistency: number;
    after: Buffer;
    shards: number[];
    seen: Seen[];
    maxStalenessMillis: number;
    partial: boolean;
    moment: Long;
}
export interface KeysResponse {
    header: ResponseHeader | null;
    keys: Buffer[];
    rest: KeyRange | null;
    read: Seen | null;
}
export interface WatchRequest {
    ranges: KeyRange[];
    now: boolean;
    snapshot: boolean;
    cursor: Buffer;
    only: number[];
    keysOnly: boolean;
    heartbeatMillis: number;
    shards: number[];
    maxChanges: number;
    grouped: boolean;
}
export interface WatchResponse {
    header: ResponseHeader | null;
    cursor: Buffer;
    changes: Change[];
    copying: boolean;
    groups: ChangeGroup[];
}
export interface PutRequest {
    key: Buffer;
    value: Buffer;
    consistency: number;
    writeId: WriteId | null;
    condition: Condition | null;
    ttlMillis: Long;
    returnFound: boolean;
    keepExpiry: boolean;
    awaitDeleteMillis: number;
    lockWait: LockWait | null;
}
export interface PutResponse {
    header: ResponseHeader | null;
    version: Long;
    notMet: boolean;
    found: Value | null;
    ticket: Long;
}
export interface DeleteRequest {
    key: Buffer;
    consistency: number;
    writeId: WriteId | null;
    condition: Condition | null;
    returnFound: boolean;
}
export interface DeleteResponse {
    header: ResponseHeader | null;
    version: Long;
    notMet: boolean;
    found: Value | null;
    uncontended: boolean;
}
export interface IncrementRequest {
    key: Buffer;
    delta: Long;
    writeId: WriteId | null;
    ttlMillis: Long;
    min: Long;
    max: Long;
}
export interface IncrementResponse {
    header: ResponseHeader | null;
    version: Long;
    value: Long;
    notMet: boolean;
    ttlMillis: Long;
}
export interface SetExpiryRequest {
    key: Buffer;
    ttlMillis: Long;
    writeId: WriteId | null;
    condition: Condition | null;
    onlyExtend: boolean;
}
export interface SetExpiryResponse {
    header: ResponseHeader | null;
    version: Long;
    notMet: boolean;
    livesLonger: boolean;
}
export interface TxnRequest {
    checks: TxnCheck[];
    unchanged: KeyRange[];
    read: Seen[];
    writes: TxnWrite[];
    gets: Buffer[];
    writeId: WriteId | null;
}
export interface TxnResponse {
    header: ResponseHeader | null;
    notMet: boolean;
    failedCheck: number;
    versions: Long[];
    found: OptionalValue[];
    checked: OptionalValue[];
    seen: Seen[];
}
export interface ClearRequest {
    range: KeyRange | null;
    consistency: number;
    shards: number[];
    partial: boolean;
}
export interface ClearResponse {
    header: ResponseHeader | null;
    rest: KeyRange | null;
    seen: Seen[];
}
export interface PipelineRequest {
    operations: PipelineOperation[];
}
export interface PipelineResponse {
    limits: PipelineLimits | null;
    answers: PipelineAnswer[];
}
export interface WriteFailure {
    outcome: number;
}
export interface ResponseHeader {
    clusterId: string;
    nodeId: string;
    shard: number;
    epoch: Long;
    offset: Long;
}
export interface ShardDescription {
    shard: number;
    epoch: Long;
    start: Buffer;
}
export interface Limits {
    maxKeyBytes: number;
    maxKeysPerRequest: number;
    maxMessageBytes: number;
    maxCallsPerConnection: number;
}
export interface Seen {
    shard: number;
    epoch: Long;
    offset: Long;
    start: Buffer;
    end: Buffer;
}
export interface Value {
    data: Buffer;
    version: Long;
    modifiedMillis: Long;
    ttlMillis: Long;
}
export interface OptionalValue {
    value: Value | null;
}
export interface KeyRange {
    start: Buffer;
    end: Buffer;
    prefix: Buffer;
}
export interface Entry {
    key: Buffer;
    value: Value | null;
}
export interface Change {
    type: number;
    key: Buffer;
    end: Buffer;
    value: Value | null;
}
export interface ChangeGroup {
    shard: number;
    count: number;
}
export interface WriteId {
    clientId: Long;
    sequence: Long;
    seenOffset: Long;
    attempt: number;
}
export interface Condition {
    version: Long;
    absent: boolean;
    present: boolean;
    value: Buffer;
}
export interface LockWait {
    millis: number;
    ticket: Long;
}
export interface TxnCheck {
    key: Buffer;
    condition: Condition | null;
}
export interface TxnWrite {
    put: TxnPut | null;
    delete: Buffer;
    increment: TxnIncrement | null;
    clear: KeyRange | null;
}
export interface PipelineOperation {
    id: Long;
    timeoutMillis: number;
    get: Buffer;
    multiGet: Buffer;
    exists: Buffer;
    put: Buffer;
    delete: Buffer;
    increment: Buffer;
    txn: Buffer;
    setExpiry: Buffer;
    page: Buffer;
}
export interface PipelineLimits {
    maxUnansweredBytes: Long;
    maxMessageBytes: number;
}
export interface PipelineAnswer {
    id: Long;
    failure: PipelineFailure | null;
    get: Buffer;
    multiGet: Buffer;
    exists: Buffer;
    put: Buffer;
    delete: Buffer;
    increment: Buffer;
    txn: Buffer;
    setExpiry: Buffer;
    page: Buffer;
}
export interface TxnPut {
    key: Buffer;
    value: Buffer;
    ttlMillis: Long;
    keepExpiry: boolean;
}
export interface TxnIncrement {
    key: Buffer;
    delta: Long;
    ttlMillis: Long;
}
export interface PipelineFailure {
    code: number;
    message: string;
    details: Any[];
}
export interface Any {
    typeUrl: string;
    value: Buffer;
}
export interface Calls {
    Describe: {
        request: DescribeRequest;
        response: DescribeResponse;
    };
    Get: {
        request: GetRequest;
        response: GetResponse;
    };
    MultiGet: {
        request: MultiGetRequest;
        response: MultiGetResponse;
    };
    Exists: {
        request: ExistsRequest;
        response: ExistsResponse;
    };
    Page: {
        request: PageRequest;
        response: PageResponse;
    };
    Scan: {
        request: ScanRequest;
        response: ScanResponse;
    };
    Keys: {
        request: KeysRequest;
        response: KeysResponse;
    };
    Watch: {
        request: WatchRequest;
        response: WatchResponse;
    };
    Put: {
        request: PutRequest;
        response: PutResponse;
    };
    Delete: {
        request: DeleteRequest;
        response: DeleteResponse;
    };
    Increment: {
        request: IncrementRequest;
        response: IncrementResponse;
    };
    SetExpiry: {
        request: SetExpiryRequest;
        response: SetExpiryResponse;
    };
    Txn: {
        request: TxnRequest;
        response: TxnResponse;
    };
    Clear: {
        request: ClearRequest;
        response: ClearResponse;
    };
    Pipeline: {
        request: PipelineRequest;
        response: PipelineResponse;
    };
}
export declare const schema: {
    ErrorInfo: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            reason: {
                id: number;
                type: string;
            };
        };
    };
    DescribeRequest: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {};
    };
    DescribeResponse: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            header: {
                id: number;
                type: string;
            };
            shards: {
                id: number;
                type: string;
                rule: string;
            };
            limits: {
                id: number;
                type: string;
            };
            capabilities: {
                id: number;
                type: string;
                rule: string;
            };
        };
    };
    GetRequest: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            key: {
                id: number;
                type: string;
                options: {
                    default: string;
                };
            };
            consistency: {
                id: number;
                type: string;
            };
            seen: {
                id: number;
                type: string;
                rule: string;
            };
            maxStalenessMillis: {
                id: number;
                type: string;
            };
        };
    };
    GetResponse: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            header: {
                id: number;
                type: string;
            };
            value: {
                id: number;
                type: string;
            };
        };
    };
    MultiGetRequest: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            keys: {
                id: number;
                type: string;
                rule: string;
            };
            consistency: {
                id: number;
                type: string;
            };
            seen: {
                id: number;
                type: string;
                rule: string;
            };
            maxStalenessMillis: {
                id: number;
                type: string;
            };
        };
    };
    MultiGetResponse: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            header: {
                id: number;
                type: string;
            };
            values: {
                id: number;
                type: string;
                rule: string;
            };
            seen: {
                id: number;
                type: string;
                rule: string;
            };
        };
    };
    ExistsRequest: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            key: {
                id: number;
                type: string;
                options: {
                    default: string;
                };
            };
            consistency: {
                id: number;
                type: string;
            };
            seen: {
                id: number;
                type: string;
                rule: string;
            };
            maxStalenessMillis: {
                id: number;
                type: string;
            };
        };
    };
    ExistsResponse: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            header: {
                id: number;
                type: string;
            };
            exists: {
                id: number;
                type: string;
            };
            lockWaiters: {
                id: number;
                type: string;
            };
        };
    };
    PageRequest: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            range: {
                id: number;
                type: string;
            };
            reverse: {
                id: number;
                type: string;
            };
            limit: {
                id: number;
                type: string;
            };
            consistency: {
                id: number;
                type: string;
            };
            after: {
                id: number;
                type: string;
                options: {
                    default: string;
                };
            };
            seen: {
                id: number;
                type: string;
                rule: string;
            };
            maxStalenessMillis: {
                id: number;
                type: string;
            };
            keysOnly: {
                id: number;
                type: string;
            };
        };
    };
    PageResponse: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            header: {
                id: number;
                type: string;
            };
            entries: {
                id: number;
                type: string;
                rule: string;
            };
            rest: {
                id: number;
                type: string;
            };
            read: {
                id: number;
                type: string;
            };
        };
    };
    ScanRequest: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            range: {
                id: number;
                type: string;
            };
            reverse: {
                id: number;
                type: string;
            };
            limit: {
                id: number;
                type: string;
            };
            consistency: {
                id: number;
                type: string;
            };
            after: {
                id: number;
                type: string;
                options: {
                    default: string;
                };
            };
            shards: {
                id: number;
                type: string;
                rule: string;
            };
            seen: {
                id: number;
                type: string;
                rule: string;
            };
            maxStalenessMillis: {
                id: number;
                type: string;
            };
            partial: {
                id: number;
                type: string;
            };
            moment: {
                id: number;
                type: string;
            };
        };
    };
    ScanResponse: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            header: {
                id: number;
                type: string;
            };
            entries: {
                id: number;
                type: string;
                rule: string;
            };
            rest: {
                id: number;
                type: string;
            };
            read: {
                id: number;
                type: string;
            };
            expiresMillis: {
                id: number;
                type: string;
                rule: string;
            };
        };
    };
    KeysRequest: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            range: {
                id: number;
                type: string;
            };
            reverse: {
                id: number;
                type: string;
            };
            limit: {
                id: number;
                type: string;
            };
            consistency: {
                id: number;
                type: string;
            };
            after: {
                id: number;
                type: string;
                options: {
                    default: string;
                };
            };
            shards: {
                id: number;
                type: string;
                rule: string;
            };
            seen: {
                id: number;
                type: string;
                rule: string;
            };
            maxStalenessMillis: {
                id: number;
                type: string;
            };
            partial: {
                id: number;
                type: string;
            };
            moment: {
                id: number;
                type: string;
            };
        };
    };
    KeysResponse: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            header: {
                id: number;
                type: string;
            };
            keys: {
                id: number;
                type: string;
                rule: string;
            };
            rest: {
                id: number;
                type: string;
            };
            read: {
                id: number;
                type: string;
            };
        };
    };
    WatchRequest: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            ranges: {
                id: number;
                type: string;
                rule: string;
            };
            now: {
                id: number;
                type: string;
            };
            snapshot: {
                id: number;
                type: string;
            };
            cursor: {
                id: number;
                type: string;
                options: {
                    default: string;
                };
            };
            only: {
                id: number;
                type: string;
                rule: string;
            };
            keysOnly: {
                id: number;
                type: string;
            };
            heartbeatMillis: {
                id: number;
                type: string;
            };
            shards: {
                id: number;
                type: string;
                rule: string;
            };
            maxChanges: {
                id: number;
                type: string;
            };
            grouped: {
                id: number;
                type: string;
            };
        };
    };
    WatchResponse: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            header: {
                id: number;
                type: string;
            };
            cursor: {
                id: number;
                type: string;
                options: {
                    default: string;
                };
            };
            changes: {
                id: number;
                type: string;
                rule: string;
            };
            copying: {
                id: number;
                type: string;
            };
            groups: {
                id: number;
                type: string;
                rule: string;
            };
        };
    };
    PutRequest: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            key: {
                id: number;
                type: string;
                options: {
                    default: string;
                };
            };
            value: {
                id: number;
                type: string;
                options: {
                    default: string;
                };
            };
            consistency: {
                id: number;
                type: string;
            };
            writeId: {
                id: number;
                type: string;
            };
            condition: {
                id: number;
                type: string;
            };
            ttlMillis: {
                id: number;
                type: string;
            };
            returnFound: {
                id: number;
                type: string;
            };
            keepExpiry: {
                id: number;
                type: string;
            };
            awaitDeleteMillis: {
                id: number;
                type: string;
            };
            lockWait: {
                id: number;
                type: string;
            };
        };
    };
    PutResponse: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            header: {
                id: number;
                type: string;
            };
            version: {
                id: number;
                type: string;
            };
            notMet: {
                id: number;
                type: string;
            };
            found: {
                id: number;
                type: string;
            };
            ticket: {
                id: number;
                type: string;
            };
        };
    };
    DeleteRequest: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            key: {
                id: number;
                type: string;
                options: {
                    default: string;
                };
            };
            consistency: {
                id: number;
                type: string;
            };
            writeId: {
                id: number;
                type: string;
            };
            condition: {
                id: number;
                type: string;
            };
            returnFound: {
                id: number;
                type: string;
            };
        };
    };
    DeleteResponse: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            header: {
                id: number;
                type: string;
            };
            version: {
                id: number;
                type: string;
            };
            notMet: {
                id: number;
                type: string;
            };
            found: {
                id: number;
                type: string;
            };
            uncontended: {
                id: number;
                type: string;
            };
        };
    };
    IncrementRequest: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            key: {
                id: number;
                type: string;
                options: {
                    default: string;
                };
            };
            delta: {
                id: number;
                type: string;
            };
            writeId: {
                id: number;
                type: string;
            };
            ttlMillis: {
                id: number;
                type: string;
            };
            min: {
                id: number;
                type: string;
            };
            max: {
                id: number;
                type: string;
            };
        };
    };
    IncrementResponse: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            header: {
                id: number;
                type: string;
            };
            version: {
                id: number;
                type: string;
            };
            value: {
                id: number;
                type: string;
            };
            notMet: {
                id: number;
                type: string;
            };
            ttlMillis: {
                id: number;
                type: string;
            };
        };
    };
    SetExpiryRequest: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            key: {
                id: number;
                type: string;
                options: {
                    default: string;
                };
            };
            ttlMillis: {
                id: number;
                type: string;
            };
            writeId: {
                id: number;
                type: string;
            };
            condition: {
                id: number;
                type: string;
            };
            onlyExtend: {
                id: number;
                type: string;
            };
        };
    };
    SetExpiryResponse: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            header: {
                id: number;
                type: string;
            };
            version: {
                id: number;
                type: string;
            };
            notMet: {
                id: number;
                type: string;
            };
            livesLonger: {
                id: number;
                type: string;
            };
        };
    };
    TxnRequest: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            checks: {
                id: number;
                type: string;
                rule: string;
            };
            unchanged: {
                id: number;
                type: string;
                rule: string;
            };
            read: {
                id: number;
                type: string;
                rule: string;
            };
            writes: {
                id: number;
                type: string;
                rule: string;
            };
            gets: {
                id: number;
                type: string;
                rule: string;
            };
            writeId: {
                id: number;
                type: string;
            };
        };
    };
    TxnResponse: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            header: {
                id: number;
                type: string;
            };
            notMet: {
                id: number;
                type: string;
            };
            failedCheck: {
                id: number;
                type: string;
            };
            versions: {
                id: number;
                type: string;
                rule: string;
            };
            found: {
                id: number;
                type: string;
                rule: string;
            };
            checked: {
                id: number;
                type: string;
                rule: string;
            };
            seen: {
                id: number;
                type: string;
                rule: string;
            };
        };
    };
    ClearRequest: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            range: {
                id: number;
                type: string;
            };
            consistency: {
                id: number;
                type: string;
            };
            shards: {
                id: number;
                type: string;
                rule: string;
            };
            partial: {
                id: number;
                type: string;
            };
        };
    };
    ClearResponse: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            header: {
                id: number;
                type: string;
            };
            rest: {
                id: number;
                type: string;
            };
            seen: {
                id: number;
                type: string;
                rule: string;
            };
        };
    };
    PipelineRequest: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            operations: {
                id: number;
                type: string;
                rule: string;
            };
        };
    };
    PipelineResponse: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            limits: {
                id: number;
                type: string;
            };
            answers: {
                id: number;
                type: string;
                rule: string;
            };
        };
    };
    WriteFailure: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            outcome: {
                id: number;
                type: string;
            };
        };
    };
    ResponseHeader: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            clusterId: {
                id: number;
                type: string;
            };
            nodeId: {
                id: number;
                type: string;
            };
            shard: {
                id: number;
                type: string;
            };
            epoch: {
                id: number;
                type: string;
            };
            offset: {
                id: number;
                type: string;
            };
        };
    };
    ShardDescription: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            shard: {
                id: number;
                type: string;
            };
            epoch: {
                id: number;
                type: string;
            };
            start: {
                id: number;
                type: string;
                options: {
                    default: string;
                };
            };
        };
    };
    Limits: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            maxKeyBytes: {
                id: number;
                type: string;
            };
            maxKeysPerRequest: {
                id: number;
                type: string;
            };
            maxMessageBytes: {
                id: number;
                type: string;
            };
            maxCallsPerConnection: {
                id: number;
                type: string;
            };
        };
    };
    Seen: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            shard: {
                id: number;
                type: string;
            };
            epoch: {
                id: number;
                type: string;
            };
            offset: {
                id: number;
                type: string;
            };
            start: {
                id: number;
                type: string;
                options: {
                    default: string;
                };
            };
            end: {
                id: number;
                type: string;
                options: {
                    default: string;
                };
            };
        };
    };
    Value: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            data: {
                id: number;
                type: string;
                options: {
                    default: string;
                };
            };
            version: {
                id: number;
                type: string;
            };
            modifiedMillis: {
                id: number;
                type: string;
            };
            ttlMillis: {
                id: number;
                type: string;
            };
        };
    };
    OptionalValue: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            value: {
                id: number;
                type: string;
            };
        };
    };
    KeyRange: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            start: {
                id: number;
                type: string;
                options: {
                    default: string;
                };
            };
            end: {
                id: number;
                type: string;
                options: {
                    default: string;
                };
            };
            prefix: {
                id: number;
                type: string;
                options: {
                    default: string;
                };
            };
        };
    };
    Entry: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            key: {
                id: number;
                type: string;
                options: {
                    default: string;
                };
            };
            value: {
                id: number;
                type: string;
            };
        };
    };
    Change: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            type: {
                id: number;
                type: string;
            };
            key: {
                id: number;
                type: string;
                options: {
                    default: string;
                };
            };
            end: {
                id: number;
                type: string;
                options: {
                    default: string;
                };
            };
            value: {
                id: number;
                type: string;
            };
        };
    };
    ChangeGroup: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            shard: {
                id: number;
                type: string;
            };
            count: {
                id: number;
                type: string;
            };
        };
    };
    WriteId: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            clientId: {
                id: number;
                type: string;
            };
            sequence: {
                id: number;
                type: string;
            };
            seenOffset: {
                id: number;
                type: string;
            };
            attempt: {
                id: number;
                type: string;
            };
        };
    };
    Condition: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            version: {
                id: number;
                type: string;
            };
            absent: {
                id: number;
                type: string;
            };
            present: {
                id: number;
                type: string;
            };
            value: {
                id: number;
                type: string;
                options: {
                    default: string;
                };
            };
        };
    };
    LockWait: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            millis: {
                id: number;
                type: string;
            };
            ticket: {
                id: number;
                type: string;
            };
        };
    };
    TxnCheck: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            key: {
                id: number;
                type: string;
                options: {
                    default: string;
                };
            };
            condition: {
                id: number;
                type: string;
            };
        };
    };
    TxnWrite: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            put: {
                id: number;
                type: string;
            };
            delete: {
                id: number;
                type: string;
                options: {
                    default: string;
                };
            };
            increment: {
                id: number;
                type: string;
            };
            clear: {
                id: number;
                type: string;
            };
        };
    };
    PipelineOperation: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            id: {
                id: number;
                type: string;
            };
            timeoutMillis: {
                id: number;
                type: string;
            };
            get: {
                id: number;
                type: string;
                options: {
                    default: string;
                };
            };
            multiGet: {
                id: number;
                type: string;
                options: {
                    default: string;
                };
            };
            exists: {
                id: number;
                type: string;
                options: {
                    default: string;
                };
            };
            put: {
                id: number;
                type: string;
                options: {
                    default: string;
                };
            };
            delete: {
                id: number;
                type: string;
                options: {
                    default: string;
                };
            };
            increment: {
                id: number;
                type: string;
                options: {
                    default: string;
                };
            };
            txn: {
                id: number;
                type: string;
                options: {
                    default: string;
                };
            };
            setExpiry: {
                id: number;
                type: string;
                options: {
                    default: string;
                };
            };
            page: {
                id: number;
                type: string;
                options: {
                    default: string;
                };
            };
        };
    };
    PipelineLimits: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            maxUnansweredBytes: {
                id: number;
                type: string;
            };
            maxMessageBytes: {
                id: number;
                type: string;
            };
        };
    };
    PipelineAnswer: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            id: {
                id: number;
                type: string;
            };
            failure: {
                id: number;
                type: string;
            };
            get: {
                id: number;
                type: string;
                options: {
                    default: string;
                };
            };
            multiGet: {
                id: number;
                type: string;
                options: {
                    default: string;
                };
            };
            exists: {
                id: number;
                type: string;
                options: {
                    default: string;
                };
            };
            put: {
                id: number;
                type: string;
                options: {
                    default: string;
                };
            };
            delete: {
                id: number;
                type: string;
                options: {
                    default: string;
                };
            };
            increment: {
                id: number;
                type: string;
                options: {
                    default: string;
                };
            };
            txn: {
                id: number;
                type: string;
                options: {
                    default: string;
                };
            };
            setExpiry: {
                id: number;
                type: string;
                options: {
                    default: string;
                };
            };
            page: {
                id: number;
                type: string;
                options: {
                    default: string;
                };
            };
        };
    };
    TxnPut: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            key: {
                id: number;
                type: string;
                options: {
                    default: string;
                };
            };
            value: {
                id: number;
                type: string;
                options: {
                    default: string;
                };
            };
            ttlMillis: {
                id: number;
                type: string;
            };
            keepExpiry: {
                id: number;
                type: string;
            };
        };
    };
    TxnIncrement: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            key: {
                id: number;
                type: string;
                options: {
                    default: string;
                };
            };
            delta: {
                id: number;
                type: string;
            };
            ttlMillis: {
                id: number;
                type: string;
            };
        };
    };
    PipelineFailure: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            code: {
                id: number;
                type: string;
            };
            message: {
                id: number;
                type: string;
            };
            details: {
                id: number;
                type: string;
                rule: string;
            };
        };
    };
    Any: {
        options: {
            features: {
                field_presence: string;
            };
        };
        fields: {
            typeUrl: {
                id: number;
                type: string;
            };
            value: {
                id: number;
                type: string;
                options: {
                    default: string;
                };
            };
        };
    };
};
