using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace RaftLog.Server.AdminApi.Serving;

/// <summary>Writes fully buffered HTTP responses.</summary>
internal static class HttpResponseWriter
{
    /// <summary>Sets the ETag. If it matches If-None-Match, sets status 304 and returns true.</summary>
    internal static bool IsUnchanged(HttpContext context, ReadOnlySpan<byte> hashOfBody)
    {
        var tag = new EntityTagHeaderValue($"\"{Convert.ToHexStringLower(hashOfBody[..12])}\"");
        context.Response.Headers.ETag = tag.ToString();
        if (!context.Request.GetTypedHeaders().IfNoneMatch.Any(known => known.Compare(tag, useStrongComparison: false)))
            return false;
        context.Response.StatusCode = StatusCodes.Status304NotModified;
        return true;
    }

    internal static async Task WriteAsync(HttpContext context, string contentType, byte[] body)
    {
        (context.Response.ContentType, context.Response.ContentLength) = (contentType, body.Length);
        if (!HttpMethods.IsHead(context.Request.Method))
            await context.Response.Body.WriteAsync(body, context.RequestAborted);
    }
}
