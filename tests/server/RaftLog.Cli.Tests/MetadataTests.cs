using System.Text.Json;

namespace RaftLog.Cli.Tests;

/// <summary><c>raftlog broker metadata</c>, on the files of a real broker.</summary>
public class MetadataTests(LiveCluster live)
{
    private const string Inspect = "broker metadata inspect .raftlog/node-1";
    private const string Recover = "broker metadata recover .raftlog/node-1";

    [Fact]
    public async Task Recovery_needs_confirmation_and_can_be_repeated()
    {
        var scene = new CliScenario(live);
        await Samples.DataAsync(scene);
        var before = StorageTests.Fingerprint(scene);

        Assert.Equal("intact", Text((await scene.DoAsync($"{Inspect} -o json")).Items[0], "state"));
        var planned = await scene.DoAsync($"{Recover} --dry-run -o json");
        Assert.Equal("planned", Text(planned.Items[0], "status"));
        Assert.Contains("are lost: topics", planned.Error, StringComparison.Ordinal);
        (await scene.RunAsync(Recover)).Fails(ExitCode.UsageError, "Add --yes");
        (await scene.RunAsync("broker metadata recover nowhere --yes")).Fails(ExitCode.NotFound, "does not exist");
        Assert.Equal(before, StorageTests.Fingerprint(scene));

        var term = (await scene.DoAsync($"{Recover} --yes -o json")).Items[0].GetProperty("term").GetInt32();
        var again = (await scene.DoAsync($"{Recover} --yes -o json")).Items[0];
        Assert.Equal(("recovered", term), (Text(again, "state"), again.GetProperty("term").GetInt32()));
        await scene.DoAsync("broker storage verify .raftlog/node-1");

        var (dev, client) = await Samples.StartDevAsync(live, scene.Shell);
        Assert.Contains(scene.Orders, (await client.DoAsync("topic list")).Out, StringComparison.Ordinal);
        (await scene.RunAsync($"{Recover} --yes")).Fails(ExitCode.Conflict, "A broker is running");
        (await scene.RunAsync(Inspect)).Fails(ExitCode.Conflict, "A broker is running");
        await dev.InterruptAsync();
    }

    [Fact]
    public async Task Copies_are_listed_best_first_with_the_partitions_that_each_would_lose()
    {
        var scene = new CliScenario(live);
        await Samples.DataAsync(scene);
        CopyNode(scene, "older");
        var (dev, client) = await Samples.StartDevAsync(live, scene.Shell);
        await client.DoAsync("produce late", "one");
        await dev.InterruptAsync();
        CopyNode(scene, "corrupt");
        var segment = Directory
            .GetFiles(Path.Combine(scene.Shell.Folder, "corrupt", "__cluster_metadata-0"), "*.log")
            .Single();
        var bytes = await File.ReadAllBytesAsync(segment, TestContext.Current.CancellationToken);
        bytes[300] ^= 1;
        await File.WriteAllBytesAsync(segment, bytes, TestContext.Current.CancellationToken);

        var copies = (await scene.DoAsync("broker metadata inspect corrupt older .raftlog/node-1 -o json")).Items;

        Assert.Equal(
            ["node-1 intact", "older intact", "corrupt corrupt"],
            copies.Select(static copy => $"{Path.GetFileName(Text(copy, "folder"))} {Text(copy, "state")}")
        );
        Assert.Empty(copies[0].GetProperty("unknownPartitions").EnumerateArray());
        Assert.Contains(
            "late-0",
            copies[1].GetProperty("unknownPartitions").EnumerateArray().Select(static name => name.GetString())
        );
        (await scene.RunAsync("broker metadata recover corrupt --yes")).Fails(
            ExitCode.Failed,
            "Its metadata log is corrupt"
        );
        Directory.Delete(Path.Combine(scene.Shell.Folder, "older", "__cluster_metadata-0"), recursive: true);
        File.Delete(Path.Combine(scene.Shell.Folder, "older", "recovery.checkpoint"));
        (await scene.RunAsync("broker metadata recover older --yes")).Fails(ExitCode.Conflict, "It holds no metadata");
    }

    [Fact]
    public async Task Directories_of_two_clusters_are_not_compared()
    {
        var scene = new CliScenario(live);
        await Samples.DataAsync(scene);
        Directory.Move(
            Path.Combine(scene.Shell.Folder, ".raftlog", "node-1"),
            Path.Combine(scene.Shell.Folder, "other")
        );
        await Samples.DataAsync(scene);

        (await scene.RunAsync($"{Inspect} other")).Fails(ExitCode.Conflict, "belongs to cluster");
    }

    private static string? Text(JsonElement item, string name) => item.GetProperty(name).GetString();

    private static void CopyNode(CliScenario scene, string name)
    {
        var node = Path.Combine(scene.Shell.Folder, ".raftlog", "node-1");
        foreach (var file in Directory.GetFiles(node, "*", SearchOption.AllDirectories))
        {
            var target = new FileInfo(Path.Combine(scene.Shell.Folder, name, Path.GetRelativePath(node, file)));
            target.Directory!.Create();
            File.Copy(file, target.FullName);
        }
    }
}
