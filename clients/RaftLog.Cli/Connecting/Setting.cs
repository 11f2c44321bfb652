namespace RaftLog.Cli;

/// <summary>One thing that says where a cluster is or how to get in. It is a flag, a variable and a key of profiles, all by the same name.</summary>
/// <param name="Option">The flag: of text, or a switch.</param>
/// <param name="IsFile">True when the value is a path.</param>
internal sealed record Setting(Option Option, bool IsFile = false)
{
    /// <summary><c>tls-ca</c></summary>
    internal string Key => Option.Name[2..];

    /// <summary><c>RAFTLOG_TLS_CA</c></summary>
    internal string Variable => "RAFTLOG_" + Key.ToUpperInvariant().Replace('-', '_');

    /// <summary>What the command line says; null when it says nothing.</summary>
    internal string? FlagIn(Invocation run) => Option switch
    {
        _ when !run.Has(Option) => null,
        Option<bool> claim => run.Get(claim) ? "true" : "false",
        _ => run.Get((Option<string?>)Option),
    };
}
