namespace RaftLog.Protocol;

/// <summary>The name, default message and retry behaviour of each <see cref="ErrorCode"/>.</summary>
public static class ErrorCodes
{
    /// <summary>
    /// The name in the protocol: <c>NOT_LEADER_OR_FOLLOWER</c>; the number for a code that is not known.
    /// </summary>
    public static string ProtocolName(this ErrorCode code) => Find(code)?.Name ?? $"{(short)code}";

    /// <summary>A human-readable description, for responses that carry an error message.</summary>
    public static string DefaultMessage(this ErrorCode code) => Find(code)?.Message ?? $"Error {(short)code}.";

    /// <summary>Whether clients retry automatically.</summary>
    public static bool IsRetriable(this ErrorCode code) => Find(code)?.Retry > Retry.No;

    /// <summary>Whether clients refresh their metadata before retrying.</summary>
    public static bool RefreshesMetadata(this ErrorCode code) => Find(code)?.Retry == Retry.AfterRefresh;

    private static ErrorDescriptor? Find(ErrorCode code)
    {
        var index = (short)code - (short)ErrorCode.UnknownServerError;
        return (uint)index < (uint)Facts.Length ? Facts[index] : null;
    }

    // Ordered by error code, without gaps, because Find indexes the array by code.
    private static readonly ErrorDescriptor[] Facts =
    [
        new("UNKNOWN_SERVER_ERROR", "The server encountered an unexpected error while processing the request."),
        new("NONE", "No error."),
        new("OFFSET_OUT_OF_RANGE", "The offset is outside the partition's offset range."),
        new("CORRUPT_MESSAGE", "The batch failed its CRC, is malformed, or has no key where one is needed.", Retry.Yes),
        new("UNKNOWN_TOPIC_OR_PARTITION", "This broker does not host the topic or partition.", Retry.AfterRefresh),
        new("INVALID_FETCH_SIZE", "The fetch size is not valid."),
        new("LEADER_NOT_AVAILABLE", "The partition has no leader; an election is in progress.", Retry.AfterRefresh),
        new(
            "NOT_LEADER_OR_FOLLOWER",
            "This broker does not lead the partition or, for a follower request, holds no replica of it.",
            Retry.AfterRefresh
        ),
        new("REQUEST_TIMED_OUT", "The request timed out.", Retry.Yes),
        new("BROKER_NOT_AVAILABLE", "The broker is not available."),
        new("REPLICA_NOT_AVAILABLE", "The replica is not available on this broker.", Retry.AfterRefresh),
        new("MESSAGE_TOO_LARGE", "The batch is larger than the topic accepts."),
        new("STALE_CONTROLLER_EPOCH", "The controller moved to another broker."),
        new("OFFSET_METADATA_TOO_LARGE", "The metadata text of an offset commit is too long."),
        new("NETWORK_EXCEPTION", "The connection was lost before a response arrived.", Retry.AfterRefresh),
        new("COORDINATOR_LOAD_IN_PROGRESS", "The coordinator is still loading its state.", Retry.Yes),
        new("COORDINATOR_NOT_AVAILABLE", "The coordinator is not available.", Retry.Yes),
        new("NOT_COORDINATOR", "This broker does not coordinate that group or transactional id.", Retry.Yes),
        new("INVALID_TOPIC_EXCEPTION", "The topic name is not valid, or may not be used this way."),
        new("RECORD_LIST_TOO_LARGE", "The batch is larger than a segment."),
        new("NOT_ENOUGH_REPLICAS", "The ISR is smaller than the topic requires.", Retry.Yes),
        new(
            "NOT_ENOUGH_REPLICAS_AFTER_APPEND",
            "The batch was appended, but the ISR then became smaller than the topic requires.",
            Retry.Yes
        ),
        new("INVALID_REQUIRED_ACKS", "The acks value must be 0, 1 or -1."),
        new("ILLEGAL_GENERATION", "The generation is not the group's current one."),
        new("INCONSISTENT_GROUP_PROTOCOL", "The member's protocols are incompatible with the group's protocols."),
        new("INVALID_GROUP_ID", "The group id is not valid."),
        new("UNKNOWN_MEMBER_ID", "The coordinator does not know this member."),
        new("INVALID_SESSION_TIMEOUT", "The session timeout is outside the range the broker allows."),
        new("REBALANCE_IN_PROGRESS", "The group is rebalancing; a rejoin is needed."),
        new("INVALID_COMMIT_OFFSET_SIZE", "The committed offset data is too large."),
        new("TOPIC_AUTHORIZATION_FAILED", "Not authorized to access the topic."),
        new("GROUP_AUTHORIZATION_FAILED", "Not authorized to access the group."),
        new("CLUSTER_AUTHORIZATION_FAILED", "Not authorized for this operation on the cluster."),
        new("INVALID_TIMESTAMP", "The timestamp is outside the range the topic accepts."),
        new("UNSUPPORTED_SASL_MECHANISM", "The SASL mechanism is not enabled on this listener."),
        new("ILLEGAL_SASL_STATE", "The request is not valid in the current SASL state."),
        new("UNSUPPORTED_VERSION", "The version of the API is not supported."),
        new("TOPIC_ALREADY_EXISTS", "A topic with this name already exists."),
        new("INVALID_PARTITIONS", "The number of partitions is not valid."),
        new("INVALID_REPLICATION_FACTOR", "The replication factor is not valid, or larger than the number of brokers."),
        new("INVALID_REPLICA_ASSIGNMENT", "The replica assignment is not valid."),
        new("INVALID_CONFIG", "The configuration is not valid."),
        new("NOT_CONTROLLER", "This broker is not the controller.", Retry.Yes),
        new("INVALID_REQUEST", "The request is malformed, or is not valid for its API version."),
        new("UNSUPPORTED_FOR_MESSAGE_FORMAT", "The topic's message format does not support the request."),
        new("POLICY_VIOLATION", "The request violates a policy."),
        new("OUT_OF_ORDER_SEQUENCE_NUMBER", "The batch has an out-of-order sequence number."),
        new("DUPLICATE_SEQUENCE_NUMBER", "A batch with this sequence number was appended before."),
        new("INVALID_PRODUCER_EPOCH", "The producer epoch is stale; the producer has been fenced."),
        new("INVALID_TXN_STATE", "The operation is not valid in the current transaction state."),
        new("INVALID_PRODUCER_ID_MAPPING", "The producer id does not belong to this transactional id."),
        new("INVALID_TRANSACTION_TIMEOUT", "The transaction timeout is longer than the broker allows."),
        new("CONCURRENT_TRANSACTIONS", "Another operation on this transaction is in progress.", Retry.Yes),
        new("TRANSACTION_COORDINATOR_FENCED", "The transaction coordinator was fenced by a newer coordinator."),
        new("TRANSACTIONAL_ID_AUTHORIZATION_FAILED", "Not authorized for the transactional id."),
        new("SECURITY_DISABLED", "Security features are disabled."),
        new(
            "OPERATION_NOT_ATTEMPTED",
            "The operation was not attempted, because another operation in the same request failed."
        ),
        new("KAFKA_STORAGE_ERROR", "A disk error occurred while processing the request.", Retry.AfterRefresh),
        new("LOG_DIR_NOT_FOUND", "The log directory does not exist."),
        new("SASL_AUTHENTICATION_FAILED", "Authentication failed."),
        new("UNKNOWN_PRODUCER_ID", "The partition has no state for this producer id."),
        new("REASSIGNMENT_IN_PROGRESS", "A partition reassignment is in progress."),
        new("DELEGATION_TOKEN_AUTH_DISABLED", "Delegation tokens are disabled."),
        new("DELEGATION_TOKEN_NOT_FOUND", "The delegation token does not exist."),
        new("DELEGATION_TOKEN_OWNER_MISMATCH", "The delegation token belongs to another principal."),
        new("DELEGATION_TOKEN_REQUEST_NOT_ALLOWED", "Delegation tokens cannot be requested over this connection."),
        new("DELEGATION_TOKEN_AUTHORIZATION_FAILED", "Not authorized for the delegation token."),
        new("DELEGATION_TOKEN_EXPIRED", "The delegation token has expired."),
        new("INVALID_PRINCIPAL_TYPE", "The type of principal is not supported."),
        new("NON_EMPTY_GROUP", "The group still has members."),
        new("GROUP_ID_NOT_FOUND", "The group id does not exist."),
        new("FETCH_SESSION_ID_NOT_FOUND", "The fetch session does not exist.", Retry.Yes),
        new("INVALID_FETCH_SESSION_EPOCH", "The epoch of the fetch session is not the expected one.", Retry.Yes),
        new(
            "LISTENER_NOT_FOUND",
            "The leader has no endpoint for the listener that received this request.",
            Retry.AfterRefresh
        ),
        new("TOPIC_DELETION_DISABLED", "Deleting topics is disabled."),
        new("FENCED_LEADER_EPOCH", "The leader epoch is older than the broker's.", Retry.AfterRefresh),
        new("UNKNOWN_LEADER_EPOCH", "The leader epoch is newer than the broker's.", Retry.Yes),
        new("UNSUPPORTED_COMPRESSION_TYPE", "The compression type is not supported in this version."),
        new("STALE_BROKER_EPOCH", "The broker epoch has changed."),
        new("OFFSET_NOT_AVAILABLE", "The new leader has not yet caught up with the high watermark.", Retry.Yes),
        new("MEMBER_ID_REQUIRED", "A member id is required; rejoin with the id in this response."),
        new("PREFERRED_LEADER_NOT_AVAILABLE", "The preferred leader is not available.", Retry.AfterRefresh),
        new("GROUP_MAX_SIZE_REACHED", "The group has reached its maximum size."),
        new("FENCED_INSTANCE_ID", "The member was fenced by another member with the same group.instance.id."),
        new("ELIGIBLE_LEADERS_NOT_AVAILABLE", "No eligible leader is available.", Retry.AfterRefresh),
        new("ELECTION_NOT_NEEDED", "The partition does not need a leader election.", Retry.AfterRefresh),
        new("NO_REASSIGNMENT_IN_PROGRESS", "No partition reassignment is in progress."),
        new("GROUP_SUBSCRIBED_TO_TOPIC", "The group is subscribed to the topic."),
        new("INVALID_RECORD", "The record failed validation and was rejected."),
        new("UNSTABLE_OFFSET_COMMIT", "An open transaction has pending offset commits.", Retry.Yes),
        new("THROTTLING_QUOTA_EXCEEDED", "The quota was exceeded and the request was throttled.", Retry.Yes),
        new("PRODUCER_FENCED", "The producer was fenced by a newer producer with the same transactional id."),
        new("RESOURCE_NOT_FOUND", "The resource does not exist."),
        new("DUPLICATE_RESOURCE", "The request refers to the same resource more than once."),
        new("UNACCEPTABLE_CREDENTIAL", "The credential is not acceptable."),
        new("INCONSISTENT_VOTER_SET", "The set of voters is not the expected one."),
        new("INVALID_UPDATE_VERSION", "The version given for an update is not valid."),
        new("FEATURE_UPDATE_FAILED", "The features could not be updated."),
        new("PRINCIPAL_DESERIALIZATION_FAILURE", "The principal could not be decoded."),
        new("SNAPSHOT_NOT_FOUND", "The snapshot does not exist."),
        new("POSITION_OUT_OF_RANGE", "The position is outside the snapshot."),
        new("UNKNOWN_TOPIC_ID", "This broker does not know the topic id.", Retry.AfterRefresh),
        new("DUPLICATE_BROKER_REGISTRATION", "A broker with this id is already registered."),
        new("BROKER_ID_NOT_REGISTERED", "No broker with this id is registered."),
        new("INCONSISTENT_TOPIC_ID", "The topic id differs from the broker's.", Retry.AfterRefresh),
        new("INCONSISTENT_CLUSTER_ID", "The cluster id does not match the broker's."),
        new("TRANSACTIONAL_ID_NOT_FOUND", "The transactional id does not exist."),
        new("FETCH_SESSION_TOPIC_ID_ERROR", "The fetch session mixes topic names and topic ids.", Retry.Yes),
        new("INELIGIBLE_REPLICA", "The replica is not eligible to join the ISR."),
        new("NEW_LEADER_ELECTED", "The change was made, but another leader was elected."),
        new("OFFSET_MOVED_TO_TIERED_STORAGE", "The offset has moved to tiered storage."),
        new("FENCED_MEMBER_EPOCH", "The member epoch has been superseded; the member must rejoin."),
        new("UNRELEASED_INSTANCE_ID", "Another member still holds the instance id."),
        new("UNSUPPORTED_ASSIGNOR", "No such assignor is available."),
        new("STALE_MEMBER_EPOCH", "The member epoch is stale; retry after the next heartbeat."),
        new("MISMATCHED_ENDPOINT_TYPE", "The request was sent to an endpoint of the wrong type."),
        new("UNSUPPORTED_ENDPOINT_TYPE", "The endpoint type is not supported."),
        new("UNKNOWN_CONTROLLER_ID", "No such controller is known."),
        new("UNKNOWN_SUBSCRIPTION_ID", "The telemetry subscription is not the current one."),
        new("TELEMETRY_TOO_LARGE", "The telemetry is too large."),
        new("INVALID_REGISTRATION", "The registration is not valid."),
        new("TRANSACTION_ABORTABLE", "The transaction can only be aborted."),
        new("INVALID_RECORD_STATE", "The operation is not valid in the current record state."),
        new("SHARE_SESSION_NOT_FOUND", "The share session does not exist.", Retry.Yes),
        new("INVALID_SHARE_SESSION_EPOCH", "The epoch of the share session is not the expected one.", Retry.Yes),
        new("FENCED_STATE_EPOCH", "The state epoch has been superseded."),
        new("INVALID_VOTER_KEY", "The key of the voter is not the expected one."),
        new("DUPLICATE_VOTER", "The voter is already in the voter set."),
        new("VOTER_NOT_FOUND", "The voter is not in the voter set."),
        new("INVALID_REGULAR_EXPRESSION", "The regular expression is not valid."),
        new("REBOOTSTRAP_REQUIRED", "The client's metadata is stale; reconnect to the bootstrap servers."),
        new("STREAMS_INVALID_TOPOLOGY", "The streams topology is not valid."),
        new("STREAMS_INVALID_TOPOLOGY_EPOCH", "The epoch of the streams topology is not valid."),
        new("STREAMS_TOPOLOGY_FENCED", "The epoch of the streams topology has been superseded."),
        new("SHARE_SESSION_LIMIT_REACHED", "The broker has reached its share session limit.", Retry.Yes),
        new("GROUP_DELETION_FAILED", "Deleting the group failed."),
        new("STREAMS_TOPOLOGY_DESCRIPTION_UPDATE_FAILED", "Updating the description of the streams topology failed."),
        new("CONTROLLER_ID_NOT_REGISTERED", "No controller with this id is registered."),
    ];

    private enum Retry
    {
        No,
        Yes,
        AfterRefresh,
    }

    private sealed record ErrorDescriptor(string Name, string Message, Retry Retry = Retry.No);
}
