using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Coordination.ConsumerGroups.Records;
using RaftLog.Primitives;
using RaftLog.Server.Coordinators;

namespace RaftLog.Server.ConsumerGroups;

/// <summary>
/// Keeps a partition of <c>__consumer_offsets</c> short, because the next coordinator has to read all of it: every live key whose newest record lies
/// in what is to go is appended again at the tail, and only when all of that is committed does the log's start move (ADR 0009). Whoever reads from
/// the start finds every live offset, before, during and after.
/// </summary>
/// <remarks>It works in steps between requests. If leadership is lost in between, only the copies are wasted.</remarks>
internal sealed class ShardRewrite(CoordinatorShard shard, HostedGroups groups, GroupMachine machine, CoordinatorServices services)
{
    private const int RecordsPerStep = 500;

    /// <summary>
    /// So many records are read in a fraction of a second, whatever lives in them; above that, at most so many for each that lives. The next
    /// coordinator reads them all before it answers.
    /// </summary>
    private const long RecordsToReadMin = 50_000;

    private const int RecordsToReadPerLive = 4;

    /// <summary>Requests come first: a step waits while this much is on its way.</summary>
    private const long InFlightBytesMax = 1L << 20;

    private readonly Queue<string> _groups = new();
    private Offset _target;
    private bool _isUnderWay;
    private bool _isTrimming;
    private long _bytesLast;
    private long _recordsLast;

    /// <summary>
    /// Begins when a load would read many records for few that live, or many bytes: when there is an old segment to gain and the log has grown by a
    /// segment and by as much as the last rewrite came to. Either way the copies cost less than what was written.
    /// </summary>
    internal void Consider()
    {
        if (_isUnderWay || _isTrimming) return;
        if (!HasManyRecords() && !HasManyBytes()) return;
        _target = shard.Partition.Status.LastStableOffset;
        if (_target <= shard.Partition.Status.LogStartOffset) return;
        _isUnderWay = true;
        (_bytesLast, _recordsLast) = (0, 0);
        _groups.Clear();
        foreach (var group in machine.GroupIds) _groups.Enqueue(group);
        shard.Post(groups, DoStep);
    }

    private bool HasManyRecords()
    {
        var status = shard.Partition.Status;

        // The last rewrite knows what groups with members come to.
        var live = Math.Max(machine.GroupsCount + machine.OffsetsCount, _recordsLast);
        return status.HighWatermark.Value - status.LogStartOffset.Value >= Math.Max(RecordsToReadMin, RecordsToReadPerLive * live);
    }

    private bool HasManyBytes() =>
        shard.Partition.SegmentCount >= 2 && shard.Partition.SizeInBytes >= shard.Partition.Settings.SegmentBytes + (2 * _bytesLast);

    private void DoStep()
    {
        if (!_isUnderWay) return;
        if (shard.InFlightBytes > InFlightBytesMax)
        {
            shard.WhenCommitted(() => shard.Post(groups, DoStep));
            return;
        }

        var copied = 0;
        while (copied < RecordsPerStep && _groups.TryDequeue(out var group))
        {
            var records = machine.StoredRecords(group, _target).ToList();
            groups.Append(records, services.Now);
            copied += records.Count;
            _recordsLast += records.Count;
            _bytesLast += records.Sum(GroupRecordCodec.SizeOf);
        }

        if (_groups.Count > 0) shard.Post(groups, DoStep);
        else shard.WhenCommitted(Trim);
    }

    private void Trim()
    {
        if (!_isUnderWay) return;
        _isUnderWay = false;
        _isTrimming = true;
        _ = TrimAsync(_target);
    }

    private async Task TrimAsync(Offset target)
    {
        var outcome = await shard.Partition.TrimAsync(target);
        Log.Rewritten(services.Logger, shard.Partition.Name, outcome.LogStartOffset, outcome.Status);
        shard.Post(groups, () => _isTrimming = false);
    }
}
