using RaftLog.Admin.Health;
using RaftLog.Admin.Models;
using RaftLog.Protocol;
using RaftLog.Server.AdminApi.Sampling;
using static RaftLog.Admin.Text.Phrases;

namespace RaftLog.Server.AdminApi.Explain;

/// <summary>Reports produce errors that no other cause explains.</summary>
internal static class ProduceErrorCauses
{
    /// <param name="where">The partition or topic name.</param>
    /// <param name="rejections">The rejected produces.</param>
    /// <param name="knownCauses">The causes already found.</param>
    internal static List<Cause> Of(string where, IEnumerable<ProduceRejection> rejections, List<Cause> knownCauses) =>
        [
            .. rejections
                .GroupBy(static each => each.Error)
                .Where(same => !knownCauses.Exists(cause => Explains(cause, same.Key)))
                .Select(same => new Cause(
                    same.Key == ErrorCode.NotLeaderOrFollower ? Severity.Info : Severity.Warning,
                    same.Key == ErrorCode.InvalidTimestamp ? ProblemCodes.Clock : "refused",
                    $"Produce requests to {where} fail with {same.Key.ProtocolName()}.",
                    [.. Evidence(same, same.Key)],
                    AdviceFor(same.Key)
                )),
        ];

    /// <summary>Yields one sentence if any batch failed with this error.</summary>
    internal static IEnumerable<string> Evidence(IEnumerable<ProduceRejection> rejections, ErrorCode error)
    {
        if (rejections.Where(each => each.Error == error).ToList() is [var first, ..] all)
            yield return WithPeriod(
                $"{BatchCount(all.Sum(static each => each.Count))} failed with {error.ProtocolName()}: {first.Message ?? error.DefaultMessage()}"
            );
    }

    private static bool Explains(Cause cause, ErrorCode error) =>
        cause.Severity == Severity.Error
        && (cause.Code, error)
            is
                (ProblemCodes.UnderMinInSync, ErrorCode.NotEnoughReplicas)
                or
                (ProblemCodes.DiskFull, ErrorCode.KafkaStorageError)
                or
                (ProblemCodes.NoMajority or ProblemCodes.NoElection, ErrorCode.NotLeaderOrFollower)
                or
                (
                    ProblemCodes.SlowDisk
                        or ProblemCodes.Stalled
                        or ProblemCodes.UnderMinInSync,
                    ErrorCode.RequestTimedOut
                );

    private static string AdviceFor(ErrorCode error) =>
        error switch
        {
            ErrorCode.InvalidTimestamp =>
                "Compare the clocks of the producers and the leader. The topic's message.timestamp.before.max.ms and message.timestamp.after.max.ms limit the difference.",
            ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge =>
                "Send smaller batches, or raise max.message.bytes of the topic.",
            ErrorCode.TopicAuthorizationFailed =>
                "The producers are not authorized to Write to the topic. The audit log names their principals.",
            ErrorCode.NotLeaderOrFollower =>
                "This is normal just after a leader change. Producers retry automatically.",
            ErrorCode.RequestTimedOut =>
                "The commit took longer than the producer's request timeout. The producer retries, which adds to the load.",
            _ when error.IsRetriable() => "Producers retry automatically, which adds latency. Check the leader's log.",
            _ => "Producers do not retry this error. Check their logs.",
        };
}
