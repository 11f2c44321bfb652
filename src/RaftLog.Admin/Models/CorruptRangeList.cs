using System.Text.Json.Serialization;

namespace RaftLog.Admin.Models;

/// <summary>The corrupt ranges that a partition's leader has found since it started.</summary>
/// <param name="Leader">The broker that leads the partition.</param>
/// <param name="Ranges">The ranges, by ascending offset.</param>
internal sealed record CorruptRangeList(int Leader, IReadOnlyList<CorruptRangeDetail> Ranges);

/// <summary>A range of offsets that the leader cannot read.</summary>
/// <param name="FirstOffset">The first corrupt offset.</param>
/// <param name="EndOffset">
/// The offset after the last corrupt offset. Equal to firstOffset if the range holds no records.
/// </param>
/// <param name="Records">
/// The number of offsets. A compacted or transactional topic may have had fewer records there.
/// </param>
/// <param name="State">Whether another replica can supply the range. Only a lost range can be discarded.</param>
/// <param name="AwaitedBrokers">The brokers that did not respond and may have the range.</param>
/// <param name="Path">The segment file on the leader.</param>
/// <param name="Problem">The check that failed.</param>
internal sealed record CorruptRangeDetail(
    Int64Text FirstOffset,
    Int64Text EndOffset,
    long Records,
    CorruptRangeState State,
    IReadOnlyList<int> AwaitedBrokers,
    string Path,
    string Problem
);

/// <summary>The state of a corrupt range's repair.</summary>
[JsonConverter(typeof(CamelCaseEnumConverter<CorruptRangeState>))]
internal enum CorruptRangeState
{
    Repairing,
    AwaitingReplicas,
    Lost,
}
