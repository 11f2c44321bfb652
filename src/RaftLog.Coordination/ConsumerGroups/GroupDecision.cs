using RaftLog.Coordination.ConsumerGroups.Records;

namespace RaftLog.Coordination.ConsumerGroups;

/// <summary>
/// The result of a request or timer: records to append in order, and responses, which may include responses to earlier
/// requests. The responses are sent once these records and all earlier records are committed.
/// </summary>
/// <remarks>The state machine reuses one instance, which is valid only until the next decision.</remarks>
public sealed class GroupDecision
{
    private readonly List<GroupRecord> _records = [];
    private readonly List<CoordinatorResponse> _responses = [];

    /// <summary>The records to append and replay.</summary>
    public IReadOnlyList<GroupRecord> Records => _records;

    /// <summary>The responses and their recipients.</summary>
    public IReadOnlyList<CoordinatorResponse> Responses => _responses;

    /// <summary>
    /// True if the responses reveal no state that a failover could roll back, as with heartbeats. Such responses need
    /// not wait for earlier records to commit.
    /// </summary>
    public bool RespondsImmediately { get; private set; }

    internal GroupDecision Begin()
    {
        _records.Clear();
        _responses.Clear();
        RespondsImmediately = false;
        return this;
    }

    internal void Append(GroupRecord record) => _records.Add(record);

    /// <summary>Discards this decision's records for a group that is changing type. Tombstones are kept.</summary>
    internal void DiscardRecords(string groupId) =>
        _records.RemoveAll(record => record.GroupId == groupId && !record.IsTombstone);

    internal void Respond(IRequestHandle handle, object response) =>
        _responses.Add(new CoordinatorResponse(handle, response));

    internal void SkipCommitWait() => RespondsImmediately = true;
}
