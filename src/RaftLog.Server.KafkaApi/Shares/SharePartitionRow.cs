using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Replication.Shares;

namespace RaftLog.Server.KafkaApi.Shares;

/// <summary>One partition's acknowledgements and results in a <see cref="ShareRequest"/>.</summary>
internal sealed class SharePartitionRow
{
    /// <summary>In offset order, without overlaps.</summary>
    internal List<Acknowledgement> Acknowledgements { get; } = [];

    internal ShareResult AcknowledgeResult { get; set; }

    internal ShareResult FetchResult { get; set; }

    internal Acquisition? Records { get; set; }

    internal bool HasAcknowledgements => Acknowledgements.Count > 0 || !AcknowledgeResult.IsOk;

    internal bool NeedsLeaderHint =>
        FetchResult.Error == ErrorCode.NotLeaderOrFollower || AcknowledgeResult.Error == ErrorCode.NotLeaderOrFollower;

    /// <summary>
    /// Adds an acknowledgement batch. One invalid batch fails all of the partition's acknowledgements.
    /// </summary>
    /// <param name="first">The first offset.</param>
    /// <param name="last">The last offset.</param>
    /// <param name="types">One acknowledge type, or one per offset.</param>
    /// <param name="extensions">The values of RaftLog's tagged fields.</param>
    /// <param name="allowsRenewal">The request's IsRenewAck.</param>
    internal void Add(long first, long last, List<sbyte> types, Acknowledgement extensions, bool allowsRenewal)
    {
        if (!AcknowledgeResult.IsOk)
            return;
        if (Check(first, last, types, allowsRenewal) is { } problem)
        {
            AcknowledgeResult = new(
                ErrorCode.InvalidRequest,
                $"The acknowledgement of offsets {first} to {last} is invalid: {problem}."
            );
            return;
        }

        for (int start = 0, end = 1; end <= types.Count; end++)
        {
            if (end < types.Count && types[end] == types[start])
                continue;
            Acknowledgements.Add(
                extensions with
                {
                    First = new Offset(first + start),
                    End = new Offset(end == types.Count ? last + 1 : first + end),
                    Type = (AcknowledgeType)types[start],
                }
            );
            start = end;
        }
    }

    private string? Check(long first, long last, List<sbyte> types, bool allowsRenewal)
    {
        if (first < 0 || last < first || last == long.MaxValue)
            return "these offsets are not a range";
        if (Acknowledgements is [.., var previous] && first < previous.End.Value)
            return "batches must be in offset order and must not overlap";
        if (types.Count != 1 && types.Count != last - first + 1)
            return $"it has {types.Count} acknowledge types, but needs one, or one per offset";
        var highest = (sbyte)(allowsRenewal ? AcknowledgeType.Renew : AcknowledgeType.Reject);
        return types.Exists(type => type < 0 || type > highest)
            ? "acknowledge types are 0 to 3, and 4 if IsRenewAck is set"
            : null;
    }
}
