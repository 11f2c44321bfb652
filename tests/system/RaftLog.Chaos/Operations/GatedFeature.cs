namespace RaftLog.Chaos.Operations;

/// <summary>A feature that needs a format level, as <see cref="DowngradeSuite"/> uses it.</summary>
/// <param name="Name">The subject of the checks.</param>
/// <param name="Level">The format level that the feature needs.</param>
/// <param name="Start">Commands that make the cluster store the feature's data. They may be repeated.</param>
/// <param name="Verify">
/// Commands that succeed once the feature works. They may be repeated, and <c>$step</c> differs between checks.
/// </param>
internal sealed record GatedFeature(string Name, int Level, string Start, string Verify)
{
    /// <summary>Lists the features. Add each new one that a lower format level rejects.</summary>
    /// <param name="folder">A folder for files.</param>
    /// <param name="registry">The CLI's flag for the schema registry.</param>
    /// <param name="cli">The CLI's executable.</param>
    /// <param name="source">The bootstrap servers of the mirror source <c>primary</c>.</param>
    internal static GatedFeature[] All(string folder, string registry, string cli, string source) =>
        [
            new(
                "retention that waits for share groups",
                Level: 7,
                "raftlog topic config set jobs share.retention.policy=wait",
                "raftlog topic config get jobs | grep 'share.retention.policy.*wait'"
            ),
            new(
                "a schema of Protobuf's edition 2026",
                Level: 7,
                $$"""
                echo 'edition = "2026"; message C {}' >{{folder}}/edition.proto
                raftlog schema register edition {{folder}}/edition.proto {{registry}}
                """,
                $"raftlog schema get edition {registry} | grep 2026"
            ),
            new(
                "a running mirror",
                Level: 8,
                $"""
                echo first | '{cli}' produce mirrored -b {source}
                raftlog mirror start primary --topics mirrored
                """,
                $"""
                echo "$step" | '{cli}' produce mirrored -b {source}
                raftlog consume mirrored --until end | grep -x "$step"
                """
            ),
            new(
                "a share group's expiry",
                Level: 11,
                "raftlog group config set expiring raftlog.share.expiry.ms=7d",
                "raftlog group config get expiring | grep 'raftlog.share.expiry.ms.*604800000'"
            ),
        ];

    internal Task CheckStartsAsync(CliShell shell) => shell.CheckEventuallyAsync($"{Name} is accepted", Start);

    internal Task CheckWorksAsync(CliShell shell, string step) =>
        shell.CheckEventuallyAsync($"{Name} works {step}", $"step='{step}'\n{Verify}");

    internal async Task CheckIsRejectedAsync(CliShell shell, Verdict verdict)
    {
        var (succeeded, output) = await shell.RunAsync(Start);
        verdict.Check(
            $"{Name} is rejected below level {Level}",
            !succeeded && output.Contains("features upgrade", StringComparison.Ordinal),
            output.ReplaceLineEndings(" ")
        );
    }
}
