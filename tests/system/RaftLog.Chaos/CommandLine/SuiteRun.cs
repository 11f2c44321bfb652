using System.CommandLine;

namespace RaftLog.Chaos.CommandLine;

/// <summary>The arguments and the verdict of one run of a suite.</summary>
internal sealed class SuiteRun(ParseResult parsed)
{
    internal Verdict Verdict { get; } = new();

    /// <summary>The command that starts a broker.</summary>
    internal string[] Broker => [Get(Flags.Broker)];

    internal T Get<T>(Flag<T> flag) => parsed.GetValue<T>(flag.Name)!; // null only if T is nullable

    /// <summary>Runs a suite with the path of an object store, or skips it if the store is not installed.</summary>
    internal async Task WithStoreAsync(string store, Func<string, Task> run)
    {
        if (Programs.Find(store) is { } path)
            await run(path);
        else
            Verdict.Skip(
                parsed.CommandResult.Command.Name,
                $"{store} is not installed; conda-forge has seaweedfs and garage, and npm has azurite"
            );
    }
}
