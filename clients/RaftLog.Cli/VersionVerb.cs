using System.Runtime.InteropServices;
using RaftLog.Server.Observability;

namespace RaftLog.Cli;

/// <summary><c>raftlog version</c></summary>
internal sealed class VersionVerb() : Verb("version", "Show the version of this program.", "raftlog version")
{
    internal override Task RunAsync(Invocation run)
    {
        var row = new Row
        {
            { "version", BuildIdentity.Version },
            { "commit", BuildIdentity.Commit },
            { "platform", RuntimeInformation.RuntimeIdentifier },
        };
        run.Output.ItemWithMessage("Version", row, $"raftlog {BuildIdentity.Version} ({BuildIdentity.Commit})");
        return Task.CompletedTask;
    }
}
