using System.Globalization;

namespace RaftLog.ClientLoads;

/// <summary>The load's parameters and the settings shared by both clients.</summary>
internal sealed record LoadOptions(
    string Bootstrap,
    string Topic,
    int Partitions,
    int RecordBytes,
    TimeSpan Duration,
    TimeSpan Linger
)
{
    /// <summary>
    /// librdkafka's default. It sends one batch in each request, so smaller batches would slow down only that client.
    /// </summary>
    internal const int BatchBytes = 1_000_000;

    /// <summary>Unmeasured time for JIT compilation and connection setup.</summary>
    internal TimeSpan WarmUp => Duration * 0.6;

    internal static LoadOptions Parse(string[] words) =>
        new(
            words[0],
            words[1],
            Number(words[2]),
            Number(words[3]),
            TimeSpan.FromSeconds(Number(words[4])),
            TimeSpan.FromMilliseconds(Number(words[5]))
        );

    private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);
}
