using System.Globalization;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging;

namespace RaftLog.ClusterSimulator.Seeds;

/// <summary>The unclean elections in the brokers' logs. The operator reads them if a response was lost.</summary>
internal sealed partial class ElectionLog : ILogger
{
    internal Queue<(TopicPartition Partition, long LostFrom, string Text)> Unread { get; } = new();

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    )
    {
        if (
            IsEnabled(logLevel)
            && Election().Match(formatter(state, exception)) is { Success: true, Groups: var groups }
        )
            Unread.Enqueue((new(groups[1].Value, Number(groups[2])), Number(groups[3]), groups[0].Value));

        static int Number(Group digits) => int.Parse(digits.ValueSpan, CultureInfo.InvariantCulture);
    }

    [GeneratedRegex(@"^Unclean leader election: (\S+)-(\d+) .* starting at offset (\d+).*")]
    private static partial Regex Election();
}
