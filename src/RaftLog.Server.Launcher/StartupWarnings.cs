using RaftLog.Server.Configuration;

namespace RaftLog.Server.Launcher;

/// <summary>The warnings that a broker prints when it starts, and that a check of its configuration predicts.</summary>
public static class StartupWarnings
{
    /// <summary>Lists the settings that were ignored or reinterpreted, and the valid options that are unsafe.</summary>
    public static IEnumerable<string> Of(BrokerConfiguration configuration)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        return configuration.Warnings.Concat(BrokerOptionsChecks.WarningsOf(configuration.Options));
    }
}
