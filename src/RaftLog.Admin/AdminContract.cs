namespace RaftLog.Admin;

/// <summary>The paths, texts and time limits that the broker and the CLI must agree on.</summary>
internal static class AdminContract
{
    internal const string ApiPrefix = "/api/v1/";

    internal const string OpenApiPath = "/openapi/v1.json";

    /// <summary>Part of each error that no password can resolve. The CLI chooses its advice by this text.</summary>
    internal const string PasswordsDisabled = "Password authentication is disabled";

    /// <summary>The read-only broker config by which tools find the schema registry.</summary>
    internal const string RegistryUrlConfig = "raftlog.schema.registry.url";

    /// <summary>The read-only broker config by which tools find the admin endpoint.</summary>
    internal const string AdminUrlConfig = "raftlog.admin.url";

    internal static readonly TimeSpan BackupTimeout = TimeSpan.FromMinutes(5);

    /// <summary>
    /// The timeout for discarding corrupt ranges. It is long because the leader rewrites whole segments.
    /// </summary>
    internal static readonly TimeSpan DiscardTimeout = TimeSpan.FromMinutes(2);

    /// <summary>The longest time that the check of a mirror's start or promotion may take.</summary>
    internal static readonly TimeSpan MirrorTimeout = TimeSpan.FromMinutes(5);
}
