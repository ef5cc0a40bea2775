// For AccessRules and TokenVerifier, until they import Praetor.Transport.Http1.
global using HttpSyntax = Praetor.Transport.Http1.HttpSyntax;
global using RequestHead = Praetor.Transport.Http1.RequestHead;
