using RaftLog.Cli.Status;

namespace RaftLog.Cli.Users;

/// <summary><c>raftlog user passwd</c></summary>
internal sealed class UserPasswd : Verb
{
    private readonly Argument<string> _name = Values.NameArgument("name", "The user.");
    private readonly Option<string?> _passwordFile = UserCredentials.PasswordFile();

    public UserPasswd()
        : base(
            "passwd",
            "Change a user's password for all of the user's SCRAM mechanisms.",
            "raftlog user passwd alice"
        )
    {
        Add(_name);
        Add(_passwordFile);
    }

    internal override async Task RunAsync(Invocation run)
    {
        var admin = await CurrentMetadata.ConnectAsync(run);
        var user = await UserCredentials.GetAsync(admin, run.Get(_name), run.Token);
        var currentMechanism = (await run.Connection.ClientOptionsAsync()).Sasl?.Mechanism;
        var row = new Row
        {
            { "name", user.Name },
            { "mechanisms", UserCredentials.MechanismsOf(user.Iterations.Keys) },
        };
        await run.ApplyAsync(
            "UserPasswd",
            new PlannedChange(
                $"change the password of user {user.Name}",
                $"Changed the password of user {user.Name}.",
                row,
                async () =>
                {
                    var password = await UserCredentials.ReadPasswordAsync(run, _passwordFile, user.Name);

                    // Change this connection's mechanism last. After that, users who change their own password can no
                    // longer authenticate to another broker.
                    foreach (
                        var (mechanism, iterations) in user.Iterations.OrderBy(pair => pair.Key == currentMechanism)
                    )
                        await admin.SetUserPasswordAsync(user.Name, password, mechanism, iterations, run.Token);
                }
            )
        );
    }
}
