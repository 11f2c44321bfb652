using RaftLog.Admin.Planning;
using RaftLog.Cli.Status;

namespace RaftLog.Cli.Users;

/// <summary><c>raftlog user add</c></summary>
internal sealed class UserAdd : Verb
{
    private static readonly SaslMechanism[] Mechanisms = [SaslMechanism.ScramSha512, SaslMechanism.ScramSha256];

    private readonly Argument<string> _name = Values.NameArgument("name", "The SASL user name.");
    private readonly Option<string?> _passwordFile = UserCredentials.PasswordFile();

    public UserAdd()
        : base(
            "add",
            "Add a user, with one password for SCRAM-SHA-256 and SCRAM-SHA-512.",
            "raftlog user add alice",
            "echo \"$PASSWORD\" | raftlog user add alice"
        )
    {
        Add(_name);
        Add(_passwordFile);
    }

    internal override async Task RunAsync(Invocation run)
    {
        var name = run.Get(_name);
        if (AccessRules.ProblemWithUser(name) is { } problem)
            throw run.UsageError(problem);
        var admin = await CurrentMetadata.ConnectAsync(run);
        if (await UserCredentials.FindAsync(admin, name, run.Token) is not null)
            throw new CliException(
                ExitCode.Conflict,
                $"User {name} was not added.",
                "A user with this name already exists.",
                $"To change the password: raftlog user passwd {Phrases.ShellArgument(name)}"
            );
        var row = new Row { { "name", name }, { "mechanisms", UserCredentials.MechanismsOf(Mechanisms) } };
        await run.ApplyAsync("UserAdd", new PlannedChange($"add user {name}", $"Added user {name}.", row, async () =>
            {
                var password = await UserCredentials.ReadPasswordAsync(run, _passwordFile, name);
                foreach (var mechanism in Mechanisms)
                    await admin.SetUserPasswordAsync(name, password, mechanism, ct: run.Token);
            }));
    }
}
