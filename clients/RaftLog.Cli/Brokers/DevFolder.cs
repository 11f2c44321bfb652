namespace RaftLog.Cli.Brokers;

/// <summary>
/// The data folder of <c>raftlog dev</c>. It holds one data directory per broker: <c>node-1</c> and so on.
/// </summary>
internal sealed class DevFolder(string location)
{
    internal string Location => location;

    internal string DirectoryOf(int node) => Path.Combine(location, $"node-{node}");

    /// <summary>
    /// Returns the number of brokers to run. Existing data fixes that number, because its replicas are spread over all
    /// the original brokers.
    /// </summary>
    /// <exception cref="CliException">The folder was created for a different number of brokers.</exception>
    internal int ResolveNodeCount(int? requested)
    {
        var present = 0;
        while (Directory.Exists(DirectoryOf(present + 1)))
            present++;
        if (present == 0)
            return requested ?? 1;
        return requested is null || requested == present
            ? present
            : throw new CliException(
                ExitCode.Conflict,
                $"Cannot run {DisplayFormat.Count(requested.Value, "broker")} here.",
                $"{location} was created for {DisplayFormat.Count(present, "broker")}.",
                "Omit --nodes, use --data-dir or --ephemeral, or delete that directory."
            );
    }

    /// <summary>
    /// Creates the directories. A new folder gets a .gitignore, since it is usually inside a project.
    /// </summary>
    internal void Create(int nodes)
    {
        if (!Directory.Exists(location))
            File.WriteAllText(Path.Combine(Directory.CreateDirectory(location).FullName, ".gitignore"), "*\n");
        for (var node = 1; node <= nodes; node++)
            Directory.CreateDirectory(DirectoryOf(node));
    }
}
