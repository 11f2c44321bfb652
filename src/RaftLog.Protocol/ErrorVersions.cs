using System.Runtime.CompilerServices;

namespace RaftLog.Protocol;

/// <summary>
/// Maps error codes that were added in later API versions to fallbacks for older versions. A client treats an unknown
/// code as UNKNOWN_SERVER_ERROR and fails, even when it should retry on another leader.
/// </summary>
/// <remarks>
/// Every response is mapped during serialization, so handlers can return the precise code. No entry is needed for codes
/// that only a newer request field can trigger (leader epoch, topic id, instance id), or that have no better fallback.
/// </remarks>
public static class ErrorVersions
{
    private static readonly Row[] Rows =
    [
        // KIP-112
        new(ApiKey.Produce, ErrorCode.KafkaStorageError, 4, ErrorCode.NotLeaderOrFollower),
        new(ApiKey.Fetch, ErrorCode.KafkaStorageError, 6, ErrorCode.NotLeaderOrFollower),
        new(ApiKey.ListOffsets, ErrorCode.KafkaStorageError, 3, ErrorCode.NotLeaderOrFollower),
        new(ApiKey.DeleteRecords, ErrorCode.KafkaStorageError, 1, ErrorCode.NotLeaderOrFollower),
        new(ApiKey.CreateTopics, ErrorCode.KafkaStorageError, 3, ErrorCode.NotController),
        new(ApiKey.DeleteTopics, ErrorCode.KafkaStorageError, 2, ErrorCode.NotController),
        new(ApiKey.AlterConfigs, ErrorCode.KafkaStorageError, 1, ErrorCode.NotController),
        // KIP-207
        new(ApiKey.ListOffsets, ErrorCode.OffsetNotAvailable, 5, ErrorCode.LeaderNotAvailable),
        new(ApiKey.Metadata, ErrorCode.ListenerNotFound, 6, ErrorCode.LeaderNotAvailable),
        // KIP-322
        new(ApiKey.DeleteTopics, ErrorCode.TopicDeletionDisabled, 3, ErrorCode.InvalidRequest),
        // KIP-588
        new(ApiKey.InitProducerId, ErrorCode.ProducerFenced, 4, ErrorCode.InvalidProducerEpoch),
        new(ApiKey.AddPartitionsToTxn, ErrorCode.ProducerFenced, 2, ErrorCode.InvalidProducerEpoch),
        new(ApiKey.AddOffsetsToTxn, ErrorCode.ProducerFenced, 2, ErrorCode.InvalidProducerEpoch),
        new(ApiKey.EndTxn, ErrorCode.ProducerFenced, 2, ErrorCode.InvalidProducerEpoch),
        // KIP-890
        new(ApiKey.Produce, ErrorCode.TransactionAbortable, 11, ErrorCode.InvalidTxnState),
        new(ApiKey.AddPartitionsToTxn, ErrorCode.TransactionAbortable, 5, ErrorCode.InvalidTxnState),
        new(ApiKey.TxnOffsetCommit, ErrorCode.TransactionAbortable, 4, ErrorCode.InvalidTxnState),
        // KP-51: early transactional producers treat COORDINATOR_LOAD_IN_PROGRESS as fatal.
        new(ApiKey.TxnOffsetCommit, ErrorCode.CoordinatorLoadInProgress, 2, ErrorCode.CoordinatorNotAvailable),
        // KIP-460: v0 supports only preferred elections, and reports success if the preferred leader already leads.
        new(ApiKey.ElectLeaders, ErrorCode.ElectionNotNeeded, 1, ErrorCode.None),
        new(ApiKey.ElectLeaders, ErrorCode.EligibleLeadersNotAvailable, 1, ErrorCode.PreferredLeaderNotAvailable),
        // KIP-848
        new(ApiKey.OffsetCommit, ErrorCode.GroupIdNotFound, 9, ErrorCode.IllegalGeneration),
        // KIP-1043: older versions report a missing group as state Dead, without an error.
        new(ApiKey.DescribeGroups, ErrorCode.GroupIdNotFound, 6, ErrorCode.None),
    ];

    /// <summary>
    /// Returns the code that represents <paramref name="error"/> in a response of <paramref name="version"/>.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static ErrorCode KnownTo(ApiKey api, short version, ErrorCode error) =>
        error == ErrorCode.None ? error : Find(api, version, error);

    private static ErrorCode Find(ApiKey api, short version, ErrorCode error)
    {
        foreach (ref readonly var row in Rows.AsSpan())
        {
            if (row.Error == error && row.Api == api)
                return version < row.Since ? row.Before : error;
        }

        return error;
    }

    private readonly record struct Row(ApiKey Api, ErrorCode Error, short Since, ErrorCode Before);
}
