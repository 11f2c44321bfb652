namespace RaftLog.Cli.Users;

/// <summary>Code shared by the <c>user</c> commands.</summary>
internal static class UserCredentials
{
    /// <summary>
    /// Passwords are never passed as arguments, which are visible in the shell history and the process list.
    /// </summary>
    internal static Option<string?> PasswordFile() =>
        Values.Text(
            "--password-file",
            "FILE",
            "A file with the new password. Default: prompt for the password, or read one line from stdin."
        );

    internal static Cell MechanismsOf(IEnumerable<SaslMechanism> mechanisms) =>
        Cell.List(
            mechanisms
                .Select(static mechanism => mechanism == SaslMechanism.ScramSha256 ? "SCRAM-SHA-256" : "SCRAM-SHA-512")
                .Order(StringComparer.Ordinal)
        );

    internal static ValueTask<UserListing?> FindAsync(AdminClient admin, string name, CancellationToken ct) =>
        admin.ListUsersAsync(ct).FirstOrDefaultAsync(user => user.Name == name, ct);

    /// <exception cref="CliException">There is no such user.</exception>
    internal static async Task<UserListing> GetAsync(AdminClient admin, string name, CancellationToken ct) =>
        await FindAsync(admin, name, ct)
        ?? throw new CliException(
            ExitCode.NotFound,
            $"The cluster stores no user {name}.",
            "It has no SCRAM credentials for that name. The administrator of broker.yaml is not stored: change security.administrator instead.",
            "raftlog user list"
        );

    /// <exception cref="CliException">
    /// The password is empty, contains unusable characters, or differs from its confirmation.
    /// </exception>
    internal static async Task<string> ReadPasswordAsync(Invocation run, Option<string?> file, string user)
    {
        var path = run.Get(file);
        var password = path is null
            ? await run.Terminal.PromptSecretAsync($"New password for {user}", run.Token)
            : UserFile.ReadSecret(file.Name, run.CliEnvironment.FullPath(path));
        if (CheckPassword(password) is { } problem)
            throw InvalidPasswordError(problem);
        var isTyped = path is null && run.CliEnvironment.IsStdinTerminal;
        return !isTyped || await run.Terminal.PromptSecretAsync("Confirm password", run.Token) == password
            ? password
            : throw InvalidPasswordError("The passwords do not match.");

        CliException InvalidPasswordError(string why) =>
            new(
                ExitCode.UsageError,
                "The password was not set.",
                why,
                $"Enter the password at the prompt, pipe it to stdin, or use {file.Name}."
            );
    }

    /// <summary>Returns the reason that a password is unusable, or null.</summary>
    internal static string? CheckPassword(string password) =>
        password.Length == 0 ? "The password is empty."
        // Password files are trimmed when read, so a password with surrounding whitespace would be unusable.
        : password.Any(static c => char.IsControl(c) || c == '\uFFFD') || password.Trim() != password
            ? "The password contains line breaks, control characters, leading or trailing whitespace, or invalid UTF-8."
        : null;
}
