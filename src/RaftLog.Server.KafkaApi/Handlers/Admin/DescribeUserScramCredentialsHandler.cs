using RaftLog.Coordination.Metadata;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Server.Cluster;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;
using Row = RaftLog.Protocol.Messages.DescribeUserScramCredentialsResponse.DescribeUserScramCredentialsResult;

namespace RaftLog.Server.KafkaApi.Handlers.Admin;

/// <summary>DescribeUserScramCredentials (key 50), version 0.</summary>
/// <remarks>Returns mechanisms and iteration counts, never salts or keys. Divergences from Kafka: none.</remarks>
internal sealed class DescribeUserScramCredentialsHandler(IAuthorizer authorizer, IClusterMetadata cluster)
    : SyncRequestHandler<DescribeUserScramCredentialsRequest, DescribeUserScramCredentialsResponse>
{
    protected override DescribeUserScramCredentialsResponse Process(
        RequestContext context,
        DescribeUserScramCredentialsRequest request
    )
    {
        if (!authorizer.AllowsCluster(context, AclOperation.Describe))
            return BuildErrorResponse(context, request, ErrorCode.ClusterAuthorizationFailed);

        // A null or empty list means all users.
        var users = cluster.Image.Users;
        var rows = request.Users is { Count: > 0 } requested
            ? requested
                .GroupBy(static user => user.Name, StringComparer.Ordinal)
                .Select(names => Describe(names.Key, names.Count() > 1, users.GetValueOrDefault(names.Key)))
            : users.Values.Select(static user => Describe(user.Name, isRepeated: false, user));
        return new DescribeUserScramCredentialsResponse { Results = [.. rows] };
    }

    protected override DescribeUserScramCredentialsResponse BuildErrorResponse(
        RequestContext context,
        DescribeUserScramCredentialsRequest request,
        ErrorCode error
    )
    {
        context.RecordError(error);
        return new DescribeUserScramCredentialsResponse
        {
            ErrorCode = error,
            ErrorMessage = KafkaErrorMessages.Of(error),
        };
    }

    private static Row Describe(string name, bool isRepeated, UserImage? user)
    {
        if (isRepeated)
            return Fail(
                ErrorCode.DuplicateResource,
                "Cannot describe SCRAM credentials for the same user twice in a single request: "
            );
        if (user is null)
            return Fail(ErrorCode.ResourceNotFound, "Attempt to describe a user credential that does not exist: ");
        var credentials = user.Credentials.Select(static row => new DescribeUserScramCredentialsResponse.CredentialInfo
        {
            Mechanism = (sbyte)row.Mechanism,
            Iterations = row.Credential.Iterations,
        });
        return new Row { User = name, CredentialInfos = [.. credentials] };

        Row Fail(ErrorCode error, string text) =>
            new()
            {
                User = name,
                ErrorCode = error,
                ErrorMessage = text + name,
            };
    }
}
