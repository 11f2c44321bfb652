using RaftLog.Cli.Status;

namespace RaftLog.Cli.Users;

/// <summary><c>raftlog user list</c></summary>
internal sealed class UserList : Verb
{
    public UserList()
        : base("list", "List the users that have SCRAM credentials.", "raftlog user list") => Aliases.Add("ls");

    internal override async Task RunAsync(Invocation run)
    {
        var users = await (await CurrentMetadata.ConnectAsync(run)).ListUsersAsync(run.Token).ToListAsync(run.Token);
        var rows = users.Select(static user => new Row
        {
            { "name", user.Name },
            { "mechanisms", UserCredentials.MechanismsOf(user.Iterations.Keys) },
        });
        run.Output.List(
            "UserList",
            rows,
            run.WithConnectionFlags(
                "The cluster stores no users; the administrator of broker.yaml is not listed. To add one: raftlog user add NAME"
            )
        );
    }
}
