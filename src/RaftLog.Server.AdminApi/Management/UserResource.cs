using System.Security.Cryptography;
using System.Text;
using RaftLog.Admin.Models;
using RaftLog.Admin.Planning;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.AdminApi.Requests;
using RaftLog.Server.Security.Authentication;

namespace RaftLog.Server.AdminApi.Management;

/// <summary>Handles the <c>users</c> routes. Passwords are salted on this broker, and are never forwarded.</summary>
internal static class UserResource
{
    // The values of 'raftlog user', so that a SCRAM challenge does not distinguish these users from unknown users.
    private const int Iterations = 8192;
    private const int SaltBytes = 32;

    private const int PasswordCharsMax = 1024;

    internal static ApiRoute[] Routes(ApiJson json) =>
        [
            ApiRoute.Get(
                "users",
                "listUsers",
                "Lists SCRAM users",
                json.PageScramUser,
                ListAsync,
                Paging.Search,
                Paging.Size,
                Paging.Token
            ),
            ApiRoute.Post("users", "createUser", "Creates a user", json.NewUser, json.ChangeReceipt, CreateAsync),
            ApiRoute.Post(
                "users/{user}/password",
                "setPassword",
                "Changes a user's password",
                json.NewPassword,
                json.ChangeReceipt,
                SetPasswordAsync
            ),
            ApiRoute.Delete("users/{user}", "deleteUser", "Deletes a user's credentials", DeleteAsync),
        ];

    private static Task<Page<ScramUser>> ListAsync(ApiRequest request)
    {
        request.Caller.RequireOnCluster(ApiKey.DescribeUserScramCredentials, AclOperation.Describe);
        var search = request.Text(Paging.Search);
        var users = request.Image.Users.Values.Where(user => Paging.MatchesSearch(search, user.Name)).Select(Describe);
        return Task.FromResult(MetadataLists.PageOf(request, users, static user => user.Name));
    }

    private static Task<ChangeReceipt> CreateAsync(ApiRequest request, NewUser user)
    {
        request.Caller.RequireOnCluster(ApiKey.AlterUserScramCredentials, AclOperation.Alter);
        if (AccessRules.ProblemWithUser(user.Name) is { } problem)
            throw ApiException.Invalid(problem);
        if (request.Image.Users.ContainsKey(user.Name))
            throw ApiException.Conflict(
                ErrorCode.DuplicateResource,
                $"User '{user.Name}' already exists. Choose another name, or change that user's password."
            );
        ScramMechanism[] mechanisms = [ScramMechanism.Sha256, ScramMechanism.Sha512];
        var rows = mechanisms.Select(mechanism => UpsertionOf(user.Name, user.Password, mechanism, Iterations));
        return AlterAsync(request, user.Name, new() { Upsertions = [.. rows] }, "The user cannot be created");
    }

    /// <summary>Replaces every credential in one request, so the old password stays valid for no mechanism.</summary>
    private static Task<ChangeReceipt> SetPasswordAsync(ApiRequest request, NewPassword change)
    {
        var user = FindForChange(request);
        var rows = user.Credentials.Select(row =>
            UpsertionOf(user.Name, change.Password, row.Mechanism, row.Credential.Iterations)
        );
        return AlterAsync(request, user.Name, new() { Upsertions = [.. rows] }, "The password cannot be changed");
    }

    private static Task<ChangeReceipt> DeleteAsync(ApiRequest request)
    {
        var user = FindForChange(request);
        var change = new AlterUserScramCredentialsRequest();
        foreach (var (mechanism, _) in user.Credentials)
            change.Deletions.Add(new() { Name = user.Name, Mechanism = (sbyte)mechanism });
        return AlterAsync(request, user.Name, change, "The user cannot be deleted");
    }

    private static ScramUser Describe(UserImage user) =>
        new(
            user.Name,
            [
                .. user.Credentials.Select(static row => new UserCredential(
                    row.Mechanism == ScramMechanism.Sha512 ? SaslMechanisms.ScramSha512 : SaslMechanisms.ScramSha256,
                    row.Credential.Iterations
                )),
            ]
        );

    private static UserImage FindForChange(ApiRequest request)
    {
        request.Caller.RequireOnCluster(ApiKey.AlterUserScramCredentials, AclOperation.Alter);
        return request.Image.Users.TryGetValue(request.Name, out var user)
            ? user
            : throw request.NotInMetadata(ErrorCode.ResourceNotFound, $"user '{request.Name}'");
    }

    private static AlterUserScramCredentialsRequest.ScramCredentialUpsertion UpsertionOf(
        string user,
        string password,
        ScramMechanism mechanism,
        int iterations
    )
    {
        if (password.Length is 0 or > PasswordCharsMax)
            throw ApiException.Invalid($"The password must have from 1 to {PasswordCharsMax} characters.");
        var salt = RandomNumberGenerator.GetBytes(SaltBytes);
        return new()
        {
            Name = user,
            Mechanism = (sbyte)mechanism,
            Iterations = iterations,
            Salt = salt,
            SaltedPassword = ScramKeyDerivation.SaltPassword(
                ScramKeys.HashOf(mechanism),
                Encoding.UTF8.GetBytes(password),
                salt,
                iterations
            ),
        };
    }

    private static async Task<ChangeReceipt> AlterAsync(
        ApiRequest request,
        string user,
        AlterUserScramCredentialsRequest change,
        string failure
    )
    {
        var response = await ManagementSteps.SendToControllerAsync<AlterUserScramCredentialsResponse>(
            request,
            change,
            version: 0,
            $"user {user}"
        );
        return ManagementSteps.ReceiptOf(response.Results[0].ErrorCode, failure, response.Results[0].ErrorMessage);
    }
}
