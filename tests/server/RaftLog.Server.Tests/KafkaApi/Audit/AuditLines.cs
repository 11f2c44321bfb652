using RaftLog.Server.KafkaApi.Audit;
using RaftLog.TestKit.Brokers;

namespace RaftLog.Server.Tests.KafkaApi.Audit;

internal static class AuditLines
{
    internal static List<string> Audited(this RecordedLog log) =>
        [.. log.Lines.Where(static line => line.StartsWith(AuditTrail.Category, StringComparison.Ordinal))];
}
