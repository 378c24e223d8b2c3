//  web_access: who a visitor is, and whether he needs a token
//  SPDX-License-Identifier: MPL-2.0
//
//  A visitor without a token must have a connection over loopback from a process of the
//  same user as stint-web, or of root. That alone is not enough in two cases:
//
//  - A proxy on this machine may run as this user, and bring requests of strangers. Such
//    requests have headers of proxies.
//  - A web site that a local user visits may give its own name the address 127.0.0.1, and
//    so make the browser treat stint-web as a part of that site ("DNS rebinding"). The
//    header Host then has the name of the site.
//
//  Everybody else needs the token of the page. It is a secret of 43 letters, and behind a
//  dot a mark of the page and its rights: a page with other rights than before gets another
//  token, so that nobody can do more with a token than its page allowed when he got it.
//
//  A browser keeps a cookie instead of the token. It sends its cookies to all ports of a
//  machine, so another server there may learn this one. Nobody can compute the token from
//  the cookie, and no other page takes it.

#ifndef CLIENT_WEB_ACCESS_H
#define CLIENT_WEB_ACCESS_H

#include <stdbool.h>
#include <stddef.h>

#define WEB_SECRET_SIZE 43  //  Letters of a secret: 32 random octets in base64url
#define WEB_TOKEN_SIZE 53   //  Size of a token: secret, dot, 8 digits and a null
#define WEB_NAME_SIZE 24    //  Size of the name of the cookie
#define WEB_COOKIE_SIZE 41  //  Size of its value

//  Headers that show that a proxy has passed a request on. The list ends with null.
extern const char *const web_access_proxy_headers [];

//  Returns true if the header Host names this machine itself: localhost or a loopback
//  address, with any port. `host` may be null.
bool web_access_is_local_host (const char *host);

//  Returns true if a text is the token, or its secret, which is the whole token of earlier
//  versions. Takes the same time for each text of the same size.
bool web_access_is_token (const char *text, const char token [WEB_TOKEN_SIZE]);

//  Returns true if the header Authorization is "Bearer TOKEN", or if the header Cookie has
//  a cookie with this name and value. The headers may be null.
bool web_access_has_bearer (const char *authorization, const char token [WEB_TOKEN_SIZE]);
bool web_access_has_cookie (const char *cookies, const char *name, const char *value);

//  Computes the value of the cookie with this name for the visitors with a token.
void web_access_make_cookie (const char *name, const char token [WEB_TOKEN_SIZE],
                             char value [WEB_COOKIE_SIZE]);

//  Reads the token of a page from a file. `page` is any text that tells pages with
//  different rights apart. If there is no file, or it has the token of another page, writes
//  a new token for this user alone; in the second case, sets *renewed. Returns false, with
//  one sentence in `problem`, if the file cannot be read or written, other users can read
//  it, or it has no token.
bool web_access_load_token (const char *file, const char *page, char token [WEB_TOKEN_SIZE],
                            bool *renewed, char *problem, size_t size);

#endif
