using System.Globalization;

namespace RaftLog.Chaos.Groups;

/// <summary>An anomaly and its location.</summary>
internal sealed record GroupFinding(GroupAnomaly Anomaly, int Partition, long Offset, string Detail)
{
    /// <inheritdoc/>
    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{Anomaly} in partition {Partition} at {Offset}: {Detail}");
}

/// <summary>The counts of checked events, and the anomalies found.</summary>
internal sealed record GroupReport(
    long Delivered,
    long DeliveredAgain,
    int CommitsAcknowledged,
    int PositionsTold,
    IReadOnlyList<GroupFinding> Findings
)
{
    internal int CountOf(GroupAnomaly anomaly) => Findings.Count(finding => finding.Anomaly == anomaly);
}

/// <summary>
/// Checks the history of a group's members and observers against the consumer group guarantees. Uses only
/// client-visible events, not coordinator state.
/// </summary>
internal static class GroupChecker
{
    /// <param name="events">One group's events in chronological order.</param>
    /// <param name="ends">Each partition's end (exclusive); every record before it should have been delivered.</param>
    internal static GroupReport Check(IEnumerable<GroupEvent> events, IReadOnlyList<long> ends)
    {
        var partitions = ends.Select(static (end, index) => new PartitionOfGroup(index, end)).ToList();
        foreach (var happened in events)
            partitions[happened.Partition].Take(happened);
        foreach (var partition in partitions)
            partition.Close();
        return new GroupReport(
            partitions.Sum(static p => p.Delivered),
            partitions.Sum(static p => p.DeliveredAgain),
            partitions.Sum(static p => p.CommitsAcknowledged),
            partitions.Sum(static p => p.PositionsTold),
            [.. partitions.SelectMany(static p => p.Findings)]
        );
    }

    /// <summary>Tracks the group's state for one partition over time.</summary>
    private sealed class PartitionOfGroup(int index, long end)
    {
        private readonly HashSet<long> _delivered = [];
        private readonly HashSet<long> _sent = [];
        private readonly Dictionary<int, long> _assignedAt = [];
        private readonly Dictionary<(int Actor, long Position), (int Owner, long Since)> _underWay = [];
        private readonly Dictionary<int, long> _asked = [];
        private long _deliveredUpTo;
        private long _known = -1;
        private int _lastOwner = -1;
        private long _lastOwnerSince;

        internal List<GroupFinding> Findings { get; } = [];

        internal long Delivered => _delivered.Count;

        internal long DeliveredAgain { get; private set; }

        internal int CommitsAcknowledged { get; private set; }

        internal int PositionsTold { get; private set; }

        internal void Take(in GroupEvent happened)
        {
            switch (happened.Kind)
            {
                case GroupEventKind.Assigned:
                    _assignedAt[happened.Actor] = happened.At;
                    break;
                case GroupEventKind.Delivered:
                    Deliver(happened.From, happened.To);
                    break;
                case GroupEventKind.Committing:
                    Committing(happened);
                    break;
                case GroupEventKind.Committed:
                    Committed(happened);
                    break;
                case GroupEventKind.Asked:
                    _asked[happened.Actor] = _known;
                    break;
                case GroupEventKind.Told:
                    Told(happened);
                    break;
                default:
                    throw new InvalidOperationException($"Unknown event {happened.Kind}.");
            }
        }

        internal void Close()
        {
            for (var offset = 0L; offset < end; offset++)
            {
                if (!_delivered.Contains(offset))
                    Find(GroupAnomaly.NeverDelivered, offset, $"the log ends at {end}");
            }
        }

        private void Deliver(long from, long to)
        {
            for (var offset = from; offset < to; offset++)
            {
                if (!_delivered.Add(offset))
                    DeliveredAgain++;
            }

            while (_delivered.Contains(_deliveredUpTo))
                _deliveredUpTo++;
        }

        private void Committing(in GroupEvent happened)
        {
            _sent.Add(happened.To);
            _underWay[(happened.Actor, happened.To)] = (_lastOwner, _lastOwnerSince);
            if (happened.To > _deliveredUpTo)
                Find(GroupAnomaly.SkippedByCommit, _deliveredUpTo, $"member {happened.Actor} commits {happened.To}");
        }

        private void Committed(in GroupEvent happened)
        {
            CommitsAcknowledged++;
            if (_underWay.Remove((happened.Actor, happened.To), out var sent))
                CheckOwner(happened, sent.Owner, sent.Since);
            _known = Math.Max(_known, happened.To);
            if (_lastOwner == happened.Actor)
                return;
            _lastOwner = happened.Actor;
            _lastOwnerSince = _assignedAt.GetValueOrDefault(happened.Actor, long.MaxValue);
        }

        /// <summary>
        /// If another member committed before this commit was sent, that member owned the partition then. The
        /// committing member must therefore have been assigned the partition again since.
        /// </summary>
        private void CheckOwner(in GroupEvent happened, int lastOwner, long ownerSince)
        {
            if (lastOwner < 0 || lastOwner == happened.Actor || ownerSince == long.MaxValue)
                return;
            var since = _assignedAt.GetValueOrDefault(happened.Actor, long.MinValue);
            if (since >= ownerSince)
                return;
            Find(
                GroupAnomaly.FormerOwnerCommitted,
                happened.To,
                $"member {happened.Actor} commits although {lastOwner} was given the partition after it"
            );
        }

        private void Told(in GroupEvent happened)
        {
            PositionsTold++;
            var floor = _asked.GetValueOrDefault(happened.Actor, -1);
            if (happened.To < floor)
                Find(GroupAnomaly.CommittedWentBack, happened.To, $"{floor} was committed before the question");
            if (happened.To >= 0 && !_sent.Contains(happened.To))
                Find(GroupAnomaly.CommittedOutOfNowhere, happened.To, "nobody sent it");
            _known = Math.Max(_known, happened.To);
        }

        private void Find(GroupAnomaly anomaly, long offset, string detail) =>
            Findings.Add(new GroupFinding(anomaly, index, offset, detail));
    }
}
