namespace RaftLog.Cli.Brokers;

/// <summary>Where <c>raftlog dev</c> keeps its data: a data directory for each broker, <c>node-1</c> and so on.</summary>
internal sealed class DevFolder(string location)
{
    internal string Location => location;

    internal string OfNode(int node) => Path.Combine(location, $"node-{node}");

    /// <summary>How many brokers to run. The replicas of the data are on all that have written them.</summary>
    /// <exception cref="CliException">The data are of another number than that which is asked for.</exception>
    internal int NodesFor(int? asked)
    {
        var present = 0;
        while (Directory.Exists(OfNode(present + 1))) present++;
        if (present == 0) return asked ?? 1;
        return asked is null || asked == present ? present : throw new CliException(
            ExitCode.Conflict,
            $"Cannot run {Wording.Count(asked.Value, "broker")} here.",
            $"{location} has the data of {present}.",
            "Leave --nodes out, use --data-dir or --ephemeral, or delete that folder.");
    }

    /// <summary>A folder that is made here is kept out of git, since it mostly lies in a project.</summary>
    internal void Make(int nodes)
    {
        if (!Directory.Exists(location)) File.WriteAllText(Path.Combine(Directory.CreateDirectory(location).FullName, ".gitignore"), "*\n");
        for (var node = 1; node <= nodes; node++) Directory.CreateDirectory(OfNode(node));
    }
}
