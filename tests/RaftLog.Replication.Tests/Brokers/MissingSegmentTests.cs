using Microsoft.Extensions.Logging;
using RaftLog.Replication.Partitions;
using static RaftLog.Replication.Tests.Brokers.RefillTests;

namespace RaftLog.Replication.Tests.Brokers;

/// <summary>Logs that lack their oldest segment (docs/damage.md).</summary>
public sealed class MissingSegmentTests
{
    private const string FirstSegment = "00000000000000000001.log";

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 0)]
    public void Leader_reports_once_that_its_oldest_segment_is_missing_unless_it_was_trimmed(bool isDeletedByHand, int expected)
    {
        using var cluster = new TestCluster();
        using var errors = new Errors();
        cluster.Open(settings: new PartitionSettings { SegmentBytes = 8192 });
        cluster.RunUntil(() => cluster.Leader()?.Partition().Status.CanServe == true, 300, "a leader");
        Fill(cluster, 100);
        if (!isDeletedByHand) _ = cluster.Leader()!.Partition().TrimAsync(new Offset(70));
        cluster.Run(500);
        foreach (var node in cluster.Nodes)
        {
            node.Kill(isNoticed: true);
            if (isDeletedByHand) node.Disk.DeleteFile($"{FolderOf(node)}/{FirstSegment}");
            node.Loggers = errors;
        }

        foreach (var node in cluster.Nodes) node.Start();
        cluster.RunUntil(() => cluster.Leader()?.Partition().Status.CanServe == true, 9000, "a leader");
        Fill(cluster, 5);

        Assert.True(cluster.Leader()!.Partition().Replica.Store.FirstOffset > Offset.Zero);
        Assert.Equal(expected, errors.Lines.Count(static line => line.StartsWith("Missing segments in orders-0", StringComparison.Ordinal)));
    }

    private sealed class Errors : ILoggerFactory, ILogger
    {
        internal List<string> Lines { get; } = [];

        public ILogger CreateLogger(string categoryName) => this;

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Error;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Lines.Add(formatter(state, exception));

        public void Dispose() => Lines.Clear();
    }
}
