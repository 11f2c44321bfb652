using RaftLog.Testing;

namespace RaftLog.Client.Tests.Testing;

/// <summary>
/// A broker with its data in a folder, while other programs have its files open, as a backup or a virus scanner does.
/// </summary>
public sealed class FolderTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("raftlog-testing-");

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Old_segments_are_deleted_while_others_read_them()
    {
        await using var broker = await StartAsync();
        await broker.CreateTopicAsync(
            "orders",
            configs: new Dictionary<string, string> { ["segment.bytes"] = "4096", ["retention.ms"] = "60000" },
            cancellationToken: Cancel
        );
        await broker.SendAsync("orders", [.. Enumerable.Range(0, 50).Select(static i => $"{i}{new string('x', 500)}")]);
        var segments = Files("orders", "*.log");
        Assert.True(segments.Count > 3);

        using (OpenAll(segments))
        {
            await broker.Time.AdvanceAsync(TimeSpan.FromMinutes(5));
            Assert.Empty(await broker.ReadAsync("orders"));
            await Waiting.UntilAsync(() => Files("orders", "*.log").Count < segments.Count);
            await broker.SendAsync("orders", "new");
        }

        await broker.CrashAsync();
        await broker.StartAgainAsync(Cancel);
        Assert.Equal(["new"], await broker.ReadAsync("orders"));
    }

    [Fact]
    public async Task A_topic_can_be_deleted_and_made_again()
    {
        await using var broker = await StartAsync();
        await using var client = new RaftLogClient(broker.BootstrapServers);
        await broker.CreateTopicAsync("orders", partitions: 5, cancellationToken: Cancel);
        await broker.SendAsync("orders", "old");

        await client.Admin.DeleteTopicAsync("orders", Cancel);
        await Waiting.UntilAsync(() => !_folder.EnumerateDirectories("orders-*").Any());
        await broker.CreateTopicAsync("orders", partitions: 5, cancellationToken: Cancel);
        await broker.SendAsync("orders", "new");

        Assert.Equal(["new"], await broker.ReadAsync("orders"));
    }

    public void Dispose() => _folder.Delete(recursive: true);

    private Task<EmbeddedBroker> StartAsync() =>
        EmbeddedBroker.StartAsync(new() { DataDirectory = _folder.FullName }, Cancel);

    private List<string> Files(string topic, string pattern) =>
        [
            .. _folder
                .EnumerateDirectories($"{topic}-*")
                .SelectMany(d => d.EnumerateFiles(pattern))
                .Select(static f => f.FullName),
        ];

    private static Handles OpenAll(List<string> files) =>
        new([
            .. files.Select(static f => new FileStream(
                f,
                FileMode.Open,
                FileAccess.Read,
                FileShare.ReadWrite | FileShare.Delete
            )),
        ]);

    private sealed class Handles(List<FileStream> files) : IDisposable
    {
        public void Dispose()
        {
            foreach (var file in files)
                file.Dispose();
        }
    }
}
