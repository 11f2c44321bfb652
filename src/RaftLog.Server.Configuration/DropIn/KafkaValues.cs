using System.Globalization;

namespace RaftLog.Server.Configuration.DropIn;

/// <summary>
/// Translates values that Kafka accepts and <c>broker.yaml</c> does not to the nearest supported value.
/// </summary>
/// <remarks>A replication factor below 1 stays an error, because no supported value is a safe substitute.</remarks>
internal static class KafkaValues
{
    private const long DayMs = 86_400_000;

    /// <summary>
    /// Returns the value for a key of <c>broker.yaml</c>. Text that Kafka rejects is returned unchanged.
    /// </summary>
    internal static string Translate(string key, string value) =>
        long.TryParse(value, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
            ? TranslateNumber(key, number) is var nearest && nearest != number
                ? nearest.ToString(CultureInfo.InvariantCulture)
                : value
            : TranslateText(key, value);

    private static long TranslateNumber(string key, long value) =>
        key switch
        {
            "network.idleTimeout" => value < 0 ? DayMs : Math.Clamp(value, 1000, DayMs),
            "network.requestBytesMax" or "network.fetchBytesMax" when value is > 0 and <= int.MaxValue => Math.Clamp(
                value,
                1 << 10,
                1 << 30
            ),
            "network.connectionsMax" or "network.connectionsPerIpMax" when value == 0 => 1,
            "topicDefaults.retention.ms" => Math.Max(value, -1),
            "topicDefaults.flush.ms" => Math.Max(value, 0),
            "groups.offsets.topic.segment.bytes" or "transactions.transaction.state.log.segment.bytes" when value > 0 =>
                Math.Max(value, 1024),
            _ => value,
        };

    private static string TranslateText(string key, string value) =>
        key switch
        {
            "topicDefaults.unclean.leader.election.enable" when bool.TryParse(value, out _) => "false",
            "groups.group.consumer.migration.policy" => value.ToLowerInvariant(),
            "groups.group.consumer.assignors" => value
                .Replace(
                    "org.apache.kafka.coordinator.group.assignor.UniformAssignor",
                    "uniform",
                    StringComparison.Ordinal
                )
                .Replace(
                    "org.apache.kafka.coordinator.group.assignor.RangeAssignor",
                    "range",
                    StringComparison.Ordinal
                ),
            _ => value,
        };
}
