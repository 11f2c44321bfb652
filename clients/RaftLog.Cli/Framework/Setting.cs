namespace RaftLog.Cli;

/// <summary>One connection setting. Its flag, environment variable and profile key share the same name.</summary>
/// <param name="Option">The flag, either a string option or a boolean switch.</param>
/// <param name="IsFile">True when the value is a path.</param>
internal sealed record Setting(Option Option, bool IsFile = false)
{
    /// <summary>The profile key, such as <c>tls-ca</c>.</summary>
    internal string Key => Option.Name[2..];

    /// <summary>The environment variable, such as <c>RAFTLOG_TLS_CA</c>.</summary>
    internal string Variable => "RAFTLOG_" + Key.ToUpperInvariant().Replace('-', '_');

    /// <summary>Returns the flag's value, or null if the flag is absent.</summary>
    internal string? GetFlagValue(Invocation run) =>
        Option switch
        {
            _ when !run.Has(Option) => null,
            Option<bool> flag => run.Get(flag) ? "true" : "false",
            _ => run.Get((Option<string?>)Option),
        };
}
