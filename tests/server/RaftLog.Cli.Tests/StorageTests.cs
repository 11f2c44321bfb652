using System.Security.Cryptography;

namespace RaftLog.Cli.Tests;

/// <summary><c>raftlog broker storage</c>, on the files of a real broker.</summary>
public class StorageTests(LiveCluster live)
{
    private const string Verify = "broker storage verify .raftlog/node-1";
    private const string Dump = "broker storage dump .raftlog/node-1 orders-0";

    [Fact]
    public async Task An_intact_directory_is_read_and_left_unchanged()
    {
        var scene = await StoppedAsync();
        var before = Fingerprint(scene);

        Assert.Contains("STATE sound", (await scene.DoAsync(Verify)).Rows);
        Assert.Equal(["one", "two", "three"], ValuesOf(await scene.DoAsync($"{Dump} --records -o json")));
        Assert.Equal(["two"], ValuesOf(await scene.DoAsync($"{Dump} --records --from-offset 1 -n 1 -o json")));
        Assert.Contains("key=key value=two", (await scene.DoAsync($"{Dump} --records")).Out, StringComparison.Ordinal);
        (await scene.RunAsync("broker storage verify .raftlog")).Fails(
            ExitCode.NotFound,
            "Use the data directory inside it"
        );
        (await scene.RunAsync("broker storage verify nowhere")).Fails(ExitCode.NotFound, "does not exist");
        (await scene.RunAsync("broker storage dump .raftlog/node-1 orders-1")).Fails(ExitCode.NotFound);

        Assert.Equal(before, Fingerprint(scene));
    }

    [Fact]
    public async Task Corruption_is_distinguished_from_a_torn_write()
    {
        var scene = await StoppedAsync();
        var segment = Directory
            .GetFiles(scene.Shell.Folder, "*.log", SearchOption.AllDirectories)
            .Single(path => path.Contains(scene.Orders, StringComparison.Ordinal));
        var sound = await File.ReadAllBytesAsync(segment, TestContext.Current.CancellationToken);
        var entries = (await scene.DoAsync($"{Dump} -o json"))
            .Items.Select(static entry => entry.GetProperty("position").GetInt32())
            .ToArray();

        await VerifyAsync([.. sound, .. new byte[4096]], ExitCode.Success, "STATE sound");
        await VerifyAsync([.. sound, .. "half an entry"u8], ExitCode.Success, "truncates it at startup");
        await VerifyAsync(sound[..entries[^1]], ExitCode.Failed, "had been fsynced up to");
        await VerifyAsync(Flipped(entries[^1] + 70), ExitCode.Failed, "offsets 2 to 2 cannot be read");
        await VerifyAsync(Flipped(20), ExitCode.Failed, "segment header CRC mismatch");
        await VerifyAsync(Flipped(entries[^2] + 20), ExitCode.Failed, "offsets 1 to 1 cannot be read");
        Assert.Equal(
            ["one", "three"],
            ValuesOf(
                (await scene.RunAsync($"{Dump} --records -o json")).Fails(ExitCode.Failed, $"at byte {entries[^2]}")
            )
        );
        Directory.Delete(Path.GetDirectoryName(segment)!, recursive: true);
        (await scene.RunAsync(Verify)).Fails(ExitCode.Failed, "all of its segments are missing");

        byte[] Flipped(int position) => [.. sound.Select((value, i) => i == position ? (byte)(value ^ 1) : value)];

        async Task VerifyAsync(byte[] bytes, ExitCode exitCode, string finding)
        {
            await File.WriteAllBytesAsync(segment, bytes, TestContext.Current.CancellationToken);
            var before = Fingerprint(scene);
            Assert.Contains(
                finding,
                string.Join('\n', (await scene.RunAsync(Verify)).Expect(exitCode).Rows),
                StringComparison.Ordinal
            );
            Assert.Equal(before, Fingerprint(scene));
        }
    }

    [Fact]
    public async Task Rolled_and_trimmed_logs_are_valid_until_a_segment_is_missing()
    {
        var scene = new CliScenario(live);
        var (dev, client) = await Samples.StartDevAsync(live, scene.Shell);
        await client.DoAsync($"topic create {scene.Orders} gone -c segment.bytes=1MiB");
        for (var i = 0; i < 5; i++)
            await client.DoAsync($"produce {scene.Orders}", new string('x', 700_000));
        await client.DoAsync($"topic trim {scene.Orders} --before @1 --yes");
        await client.DoAsync("topic delete gone --yes");
        (await scene.RunAsync(Verify)).Fails(ExitCode.Conflict, "A broker is running");
        await dev.InterruptAsync();

        await scene.DoAsync(Verify);
        File.Delete(
            Directory
                .GetFiles(scene.Shell.Folder, "*.log", SearchOption.AllDirectories)
                .Where(path => path.Contains(scene.Orders, StringComparison.Ordinal))
                .Order()
                .ToArray()[^2]
        );

        (await scene.RunAsync(Verify)).Fails(ExitCode.Failed, "but the previous segment ends at");
    }

    private static IEnumerable<string?> ValuesOf(Outcome dump) =>
        dump
            .Items.SelectMany(static entry => entry.GetProperty("records").EnumerateArray())
            .Select(static record => record.GetProperty("value").GetString());

    internal static string[] Fingerprint(CliScenario scene) =>
        [
            .. Directory
                .GetFileSystemEntries(scene.Shell.Folder, "*", SearchOption.AllDirectories)
                .Order()
                .Select(static path =>
                    $"{path} {File.GetLastWriteTimeUtc(path):O} {(File.Exists(path) ? Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(path))) : "")}"
                ),
        ];

    private async Task<CliScenario> StoppedAsync()
    {
        var scene = new CliScenario(live);
        await Samples.DataAsync(scene);
        return scene;
    }
}
