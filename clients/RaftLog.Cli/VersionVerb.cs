using System.Runtime.InteropServices;
using RaftLog.Admin;

namespace RaftLog.Cli;

/// <summary><c>raftlog version</c></summary>
internal sealed class VersionVerb() : Verb("version", "Show the version of this program.", "raftlog version")
{
    internal override Task RunAsync(Invocation run)
    {
        var row = new Row
        {
            { "version", ProductVersion.Version },
            { "commit", ProductVersion.Commit },
            { "platform", RuntimeInformation.RuntimeIdentifier },
        };
        run.Output.ItemWithMessage("Version", row, $"raftlog {ProductVersion.Version} ({ProductVersion.Commit})");
        return Task.CompletedTask;
    }
}
