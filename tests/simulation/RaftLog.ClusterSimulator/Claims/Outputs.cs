using RaftLog.ClusterSimulator.Clients;

namespace RaftLog.ClusterSimulator.Claims;

/// <summary>
/// The values that groups write. An output names its input, and a client whose name begins with the group.
/// </summary>
internal static class Outputs
{
    private const char Separator = '>';

    /// <summary>Each attempt writes a different value.</summary>
    internal static string Of(Record input, KafkaClient client, int attempt) =>
        $"{input.Value}{Separator}{client.Name}/{attempt}";

    /// <summary>Returns a group's outputs by the value of their input.</summary>
    internal static ILookup<string, Record> ByInput(string group, IEnumerable<Record> outputs) =>
        outputs
            .Where(output => output.Value.Contains($"{Separator}{group}-", StringComparison.Ordinal))
            .ToLookup(static output => output.Value.Split(Separator)[0]);
}
