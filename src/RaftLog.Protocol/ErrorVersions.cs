using System.Runtime.CompilerServices;

namespace RaftLog.Protocol;

/// <summary>
/// Which error codes came to an API after its first versions, and what a client is told that asks in an earlier one. A client takes a code it
/// does not know for an unknown server error and gives up, where it should have looked for another leader.
/// </summary>
/// <remarks>
/// Every response goes through this as it is written, so handlers answer with the code they mean. Codes that only answer a field of a later
/// version (a leader epoch, a topic id, an instance id) need no row, nor do those for which older clients have nothing better.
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

        // KP-51: the first transactional producers give up on a coordinator that loads.
        new(ApiKey.TxnOffsetCommit, ErrorCode.CoordinatorLoadInProgress, 2, ErrorCode.CoordinatorNotAvailable),

        // KIP-460: the first version knows preferred leaders only, and a partition that has its own as a success.
        new(ApiKey.ElectLeaders, ErrorCode.ElectionNotNeeded, 1, ErrorCode.None),
        new(ApiKey.ElectLeaders, ErrorCode.EligibleLeadersNotAvailable, 1, ErrorCode.PreferredLeaderNotAvailable),

        // KIP-848
        new(ApiKey.OffsetCommit, ErrorCode.GroupIdNotFound, 9, ErrorCode.IllegalGeneration),

        // KIP-1043: a group that is not there is one whose state is Dead.
        new(ApiKey.DescribeGroups, ErrorCode.GroupIdNotFound, 6, ErrorCode.None),
    ];

    /// <summary>The code that says <paramref name="error"/> to a client that asked in <paramref name="version"/>.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static ErrorCode KnownTo(ApiKey api, short version, ErrorCode error) => error == ErrorCode.None ? error : Find(api, version, error);

    private static ErrorCode Find(ApiKey api, short version, ErrorCode error)
    {
        foreach (ref readonly var row in Rows.AsSpan())
        {
            if (row.Error == error && row.Api == api) return version < row.Since ? row.Before : error;
        }

        return error;
    }

    private readonly record struct Row(ApiKey Api, ErrorCode Error, short Since, ErrorCode Before);
}
